namespace Ordo.StateMachine.Tests;

/// <summary>Commands are authorized when they are applied, against the users at their log position.</summary>
public sealed class PrincipalTests
{
    private static readonly AccessRule[] Everything = [new(Right.Admin, "")];
    private static readonly NextCommand Next = new("shop.ids");

    private readonly Driver _driver = new();

    public PrincipalTests() => _driver.Apply(new RaiseLevelCommand(FeatureLevel.Known));

    [Fact]
    public void Anonymous_commands_are_rejected_once_there_is_a_user()
    {
        Assert.Equal(CommandStatus.Ok, StatusOf(Principal.Anonymous, new OpenSessionCommand()));
        _driver.Grant("root", Right.Admin);

        Assert.Equal(CommandStatus.Unauthenticated, StatusOf(Principal.Anonymous, Next));
        Assert.Equal(CommandStatus.Ok, StatusOf(Principal.System, Next));
    }

    [Fact]
    public void A_revoked_admin_cannot_create_a_user_even_after_the_name_is_recreated()
    {
        _driver.Grant("root", Right.Admin);
        var fired = _driver.Grant("fired", Right.Admin);
        var backdoor = new SetAccessCommand("backdoor", new byte[32], Everything);

        _driver.Revoke("fired");
        Assert.Equal(CommandStatus.Unauthenticated, StatusOf(fired.TokenPrincipal, backdoor));

        _driver.Grant("fired", Right.Admin);
        Assert.Equal(CommandStatus.Unauthenticated, StatusOf(fired.TokenPrincipal, backdoor));
        Assert.Equal(CommandStatus.Unauthenticated, StatusOf(fired.CertificatePrincipal, backdoor));
    }

    [Fact]
    public void A_replaced_token_is_rejected_but_new_permissions_keep_the_token()
    {
        _driver.Grant("root", Right.Admin);
        var before = _driver.Grant("shop", Right.Take, "shop.");
        _driver.Grant("shop", Right.Read, "shop.");
        Assert.Equal(CommandStatus.Forbidden, StatusOf(before.TokenPrincipal, Next));

        _driver.Apply(new SetAccessCommand("shop", new byte[32], before.Rules));
        Assert.Equal(CommandStatus.Unauthenticated, StatusOf(before.TokenPrincipal, Next));
        Assert.Equal(CommandStatus.Ok, StatusOf(before.CertificatePrincipal, Next));
    }

    [Fact]
    public void A_recreated_name_accepts_only_certificates_newer_than_its_revocation()
    {
        _driver.Grant("root", Right.Admin);
        Assert.Equal(0, _driver.Grant("shop", Right.Read).CertificatesAfterMs);
        _driver.ClockMs = 5000;
        _driver.Revoke("shop");

        var restarted = new Driver(Images.Restore(_driver.State.Image()));

        Assert.Equal(5000, restarted.Grant("shop", Right.Read).CertificatesAfterMs);
        Assert.Equal(0, restarted.Grant("other", Right.Read).CertificatesAfterMs);
    }

    [Fact]
    public void An_evicted_revocation_still_applies_to_its_name()
    {
        var revocations = new Revocations(new ContentHash());
        for (var number = 1; number <= Revocations.MaxNames + 1; number++)
        {
            revocations.Add($"user{number}", timeMs: number);
        }

        Assert.Equal(2, revocations.LastTimeMsOf("user1"));
        Assert.Equal(3, revocations.LastTimeMsOf("user3"));
    }

    [Fact]
    public void A_session_belongs_to_its_user_and_ends_on_revocation()
    {
        _driver.Grant("root", Right.Admin);
        var shop = _driver.Grant("shop", Right.Take).TokenPrincipal;
        var other = _driver.Grant("other", Right.Take).TokenPrincipal;
        var id = _driver.ApplyAs(shop, new OpenSessionCommand()).SessionId;
        var request = new SessionPlace(id, 1, 1);
        _driver.ApplyAs(shop, Next, request);

        Assert.Equal(CommandStatus.SessionUnknown, _driver.ApplyAs(other, Next, request).Status);
        Assert.Equal(CommandStatus.SessionUnknown, _driver.ApplyAs(other, Next, new SessionPlace(id, 9, 9)).Status);
        Assert.Equal(CommandStatus.SessionUnknown, StatusOf(other, new CloseSessionCommand(id)));
        Assert.False(_driver.State.TryFindAnswer(request, Next, other, out _));
        Assert.True(_driver.State.TryFindAnswer(request, Next, shop, out _));
        Assert.True(_driver.ApplyAs(shop, Next, request).Repeated);

        _driver.Revoke("shop");
        Assert.Equal(0, _driver.State.Sessions.Count);
    }

    [Fact]
    public void A_revoked_user_does_not_get_a_keyed_result_from_a_snapshot()
    {
        _driver.Grant("root", Right.Admin);
        var shop = _driver.Grant("shop", Right.Take).TokenPrincipal;
        var keyed = Next with { Key = "order-1" };
        _driver.Apply(keyed);
        _driver.Revoke("shop");

        Assert.False(_driver.State.TryFindAnswer(session: null, keyed, shop, out _));
    }

    [Fact]
    public void A_writer_can_declare_what_exists_but_cannot_create_or_change_it()
    {
        _driver.Grant("root", Right.Admin);
        var writer = _driver.Grant("shop", Right.Take, "shop.").TokenPrincipal;
        var reader = _driver.Grant("auditor", Right.Read, "shop.").TokenPrincipal;
        var topic = new SetTopicCommand("shop.events", new TopicLimits(MaxMessages: 5));
        Command[] declarations =
        [
            new CreateSequenceCommand("shop.ids", Start: 100),
            new CreateRegisterCommand("shop.invoices", "INV-{id}", new PeriodRule(PeriodKind.None)),
            topic,
        ];

        foreach (var declaration in declarations)
        {
            Assert.Equal(CommandStatus.Forbidden, StatusOf(writer, declaration));
            _driver.Apply(declaration);
            Assert.Equal(CommandStatus.Ok, StatusOf(writer, declaration));
            Assert.Equal(CommandStatus.Forbidden, StatusOf(reader, declaration));
        }

        Assert.Equal(CommandStatus.Differs, StatusOf(writer, new CreateSequenceCommand("shop.ids", Start: 1)));
        Assert.Equal(CommandStatus.Forbidden, StatusOf(writer, topic with { Change = true }));
    }

    [Fact]
    public void A_writer_can_create_the_topic_of_a_replica_within_its_prefix()
    {
        _driver.Grant("root", Right.Admin);
        var writer = _driver.Grant("shop", Right.Take, "shop.").TokenPrincipal;
        var limits = new TopicLimits(MaxMessages: 5, OnlyCovered: true);

        Assert.Equal(CommandStatus.Ok, StatusOf(writer, new SetTopicCommand("shop.stock", limits)));
        Assert.Equal(CommandStatus.Forbidden, StatusOf(writer, new SetTopicCommand("bank.stock", limits)));
    }

    private CommandStatus StatusOf(Principal principal, Command command) => _driver.ApplyAs(principal, command).Status;
}
