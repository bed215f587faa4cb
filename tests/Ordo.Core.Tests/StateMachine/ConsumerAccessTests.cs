namespace Ordo.StateMachine.Tests;

public sealed class ConsumerAccessTests
{
    [Theory]
    [InlineData("orders/billing", CommandStatus.Ok)]
    [InlineData("orders/", CommandStatus.Ok)]
    [InlineData("orders", CommandStatus.Ok)]
    [InlineData("orders/bill", CommandStatus.Forbidden)]
    [InlineData("order/", CommandStatus.Forbidden)]
    [InlineData("other/billing", CommandStatus.Forbidden)]
    [InlineData("/", CommandStatus.Forbidden)]
    public void A_consumer_and_its_lock_need_the_write_permission(string writable, CommandStatus expected)
    {
        var driver = new StateMachineDriver();
        var admin = driver.CreateOrUpdateUserWithPermission("root", Permission.Admin).TokenPrincipal;
        var user = driver.CreateOrUpdateUserWithPermission("app", Permission.Read).TokenPrincipal;
        driver.Apply(new UpdateUserCommand("app", Rules: [new(Permission.Read, ""), new(Permission.Write, writable)]));
        driver.Apply(new PublishCommand("orders", [new MessageContent(default)]));
        var create = new CreateConsumerCommand("orders", "billing", TopicStart.Oldest);
        driver.ApplyAs(admin, create);
        var lease = driver.ApplyAs(user, new CreateLeaseCommand(1000)).GetPayload<GrantedLease>().LeaseId;

        var restarted = driver.Restart();

        var ackId = new AckId(restarted.State.Consumers.Fetch("orders", "billing")!.Epoch, 1);
        Command[] commands =
        [
            new RecordAttemptsCommand("orders", "billing", ackId, new(1, "")),
            new AcknowledgeCommand("orders", "billing", ackId),
            new MoveConsumerCommand("orders", "billing", TopicStart.Oldest),
            new DeleteConsumerCommand("orders", "billing"),
            create,
        ];
        Assert.All(commands, command => Assert.Equal(expected, restarted.ApplyAs(user, command).Status));
        Assert.Equal(
            expected == CommandStatus.Ok ? CommandStatus.NoDeadLetters : expected,
            restarted.ApplyAs(user, new ReplayDeadLettersCommand("orders", "billing")).Status
        );
        var acquire = new AcquireLockCommand("orders:consumer:billing", lease);
        Assert.Equal(expected, restarted.ApplyAs(user, acquire).Status);
    }

    [Theory]
    [InlineData(null, CommandStatus.Ok)]
    [InlineData("orders", CommandStatus.Forbidden)]
    [InlineData("orders/billing", CommandStatus.Forbidden)]
    [InlineData("dead", CommandStatus.Forbidden)]
    public void A_dead_letter_needs_permissions_on_both_topics_and_the_consumer(string? missing, CommandStatus expected)
    {
        var driver = new StateMachineDriver();
        driver.CreateOrUpdateUserWithPermission("root", Permission.Admin);
        var user = driver.CreateOrUpdateUserWithPermission("app", Permission.Read).TokenPrincipal;
        (Permission Permission, string Name)[] needed =
        [
            (Permission.Read, "orders"),
            (Permission.Write, "orders/billing"),
            (Permission.Write, "dead"),
        ];
        var rules = needed
            .Where(rule => rule.Name != missing)
            .Select(rule => new AccessRule(rule.Permission, rule.Name));
        driver.Apply(new UpdateUserCommand("app", Rules: [.. rules]));
        driver.Apply(new PublishCommand("orders", [new MessageContent(default)]));
        driver.Apply(new CreateConsumerCommand("orders", "billing", TopicStart.Oldest));
        var ackId = new AckId(driver.State.Consumers.Fetch("orders", "billing")!.Epoch, 1);

        var result = driver.ApplyAs(user, new DeadLetterCommand("orders", "billing", ackId, new(1, ""), "dead"));

        Assert.Equal(expected, result.Status);
    }

    [Theory]
    [InlineData(Permission.Write, "orders")]
    [InlineData(Permission.Read, "orders")]
    [InlineData(Permission.Read, "orders:consumer:billing")]
    public void A_permission_on_a_consumer_allows_neither_publishing_nor_reading(Permission permission, string name)
    {
        var user = new AccessUser("app", default, [new(Permission.Write, "orders/billing")]);

        Assert.False(user.HasPermission(permission, name));
    }

    [Theory]
    [InlineData(Permission.Read, "orders/billing")]
    [InlineData(Permission.Admin, "orders/billing")]
    [InlineData(Permission.Write, "orders/billing/eu")]
    [InlineData(Permission.Write, "orders/bill*")]
    [InlineData(Permission.Write, "*/billing")]
    public void A_rule_that_could_never_apply_is_invalid(Permission permission, string name) =>
        Assert.NotNull(new AccessRule(permission, name).Validate());
}
