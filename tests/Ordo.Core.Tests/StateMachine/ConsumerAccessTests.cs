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
        driver.Apply(new SetAccessCommand("app", default, [new(Permission.Read, ""), new(Permission.Write, writable)]));
        driver.Apply(new PublishCommand("orders", [new MessageContent(default)]));
        var create = new SetConsumerOffsetCommand("orders", "billing", NextOffset: 1);
        driver.ApplyAs(admin, create);
        var lease = driver.ApplyAs(user, new GrantLeaseCommand(1000)).GetPayload<GrantedLease>().LeaseId;

        var restarted = new StateMachineDriver(SnapshotHelpers.LoadStateFromSnapshot(driver.State.ToSnapshotBytes()));

        Assert.Equal(expected, restarted.ApplyAs(user, create with { NextOffset = 2 }).Status);
        Assert.Equal(expected, restarted.ApplyAs(user, create with { AllowRewind = true }).Status);
        Assert.Equal(expected, restarted.ApplyAs(user, create with { NextOffset = 0 }).Status);
        Assert.Equal(expected, restarted.ApplyAs(user, create).Status);
        var acquire = new AcquireLockCommand("orders:consumer:billing", lease);
        Assert.Equal(expected, restarted.ApplyAs(user, acquire).Status);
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
