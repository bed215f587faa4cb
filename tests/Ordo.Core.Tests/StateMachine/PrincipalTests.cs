namespace Ordo.StateMachine.Tests;

/// <summary>Commands are authorized when they are applied, against the users at their log position.</summary>
public sealed class PrincipalTests
{
    private static readonly AccessRule[] AdminRules = [new(Permission.Admin, "")];
    private static readonly NextIdsCommand NextIds = new("shop.ids");

    private readonly StateDriver _driver = new();

    public PrincipalTests() => _driver.Apply(new RaiseFeatureLevelCommand(FeatureLevel.MaxSupported));

    [Fact]
    public void Anonymous_commands_are_rejected_once_there_is_a_user()
    {
        Assert.Equal(CommandStatus.Ok, GetStatus(Principal.Anonymous, new OpenSessionCommand()));
        _driver.Grant("root", Permission.Admin);

        Assert.Equal(CommandStatus.Unauthenticated, GetStatus(Principal.Anonymous, NextIds));
        Assert.Equal(CommandStatus.Ok, GetStatus(Principal.System, NextIds));
    }

    [Fact]
    public void A_revoked_admin_cannot_create_a_user_even_after_the_name_is_recreated()
    {
        _driver.Grant("root", Permission.Admin);
        var revokedAdmin = _driver.Grant("fired", Permission.Admin);
        var backdoor = new SetAccessCommand("backdoor", new byte[32], AdminRules);

        _driver.Revoke("fired");
        Assert.Equal(CommandStatus.Unauthenticated, GetStatus(revokedAdmin.TokenPrincipal, backdoor));

        _driver.Grant("fired", Permission.Admin);
        Assert.Equal(CommandStatus.Unauthenticated, GetStatus(revokedAdmin.TokenPrincipal, backdoor));
        Assert.Equal(CommandStatus.Unauthenticated, GetStatus(revokedAdmin.CertificatePrincipal, backdoor));
    }

    [Fact]
    public void A_replaced_token_is_rejected_but_new_permissions_keep_the_token()
    {
        _driver.Grant("root", Permission.Admin);
        var originalUser = _driver.Grant("shop", Permission.Write, "shop.");
        _driver.Grant("shop", Permission.Read, "shop.");
        Assert.Equal(CommandStatus.Forbidden, GetStatus(originalUser.TokenPrincipal, NextIds));

        _driver.Apply(new SetAccessCommand("shop", new byte[32], originalUser.Rules));
        Assert.Equal(CommandStatus.Unauthenticated, GetStatus(originalUser.TokenPrincipal, NextIds));
        Assert.Equal(CommandStatus.Ok, GetStatus(originalUser.CertificatePrincipal, NextIds));
    }

    [Fact]
    public void A_recreated_name_accepts_only_certificates_newer_than_its_revocation()
    {
        _driver.Grant("root", Permission.Admin);
        Assert.Equal(0, _driver.Grant("shop", Permission.Read).CertificateCutoffMs);
        _driver.WallClockMs = 5000;
        _driver.Revoke("shop");

        var restarted = new StateDriver(SnapshotHelpers.Load(_driver.State.ToSnapshotBytes()));

        Assert.Equal(5000, restarted.Grant("shop", Permission.Read).CertificateCutoffMs);
        Assert.Equal(0, restarted.Grant("other", Permission.Read).CertificateCutoffMs);
    }

    [Fact]
    public void An_evicted_revocation_still_applies_to_its_name()
    {
        var revocations = new RevocationTable(new ContentHash());
        for (var number = 1; number <= RevocationTable.MaxNames + 1; number++)
        {
            revocations.Add($"user{number}", timeMs: number);
        }

        Assert.Equal(2, revocations.GetLastRevokedAtMs("user1"));
        Assert.Equal(3, revocations.GetLastRevokedAtMs("user3"));
    }

    [Fact]
    public void A_session_belongs_to_its_user_and_ends_on_revocation()
    {
        _driver.Grant("root", Permission.Admin);
        var shop = _driver.Grant("shop", Permission.Write).TokenPrincipal;
        var other = _driver.Grant("other", Permission.Write).TokenPrincipal;
        var id = _driver.ApplyAs(shop, new OpenSessionCommand()).SessionId;
        var request = new SessionRequestId(id, 1, 1);
        _driver.ApplyAs(shop, NextIds, request);

        Assert.Equal(CommandStatus.SessionNotFound, _driver.ApplyAs(other, NextIds, request).Status);
        Assert.Equal(
            CommandStatus.SessionNotFound,
            _driver.ApplyAs(other, NextIds, new SessionRequestId(id, 9, 9)).Status
        );
        Assert.Equal(CommandStatus.SessionNotFound, GetStatus(other, new CloseSessionCommand(id)));
        Assert.False(_driver.State.TryFindResult(request, NextIds, other, out _));
        Assert.True(_driver.State.TryFindResult(request, NextIds, shop, out _));
        Assert.True(_driver.ApplyAs(shop, NextIds, request).IsReplayed);

        _driver.Revoke("shop");
        Assert.Equal(0, _driver.State.Sessions.Count);
    }

    [Fact]
    public void A_revoked_user_does_not_get_a_keyed_result_from_a_snapshot()
    {
        _driver.Grant("root", Permission.Admin);
        var shop = _driver.Grant("shop", Permission.Write).TokenPrincipal;
        var keyedCommand = NextIds with { IdempotencyKey = "order-1" };
        _driver.Apply(keyedCommand);
        _driver.Revoke("shop");

        Assert.False(_driver.State.TryFindResult(session: null, keyedCommand, shop, out _));
    }

    [Fact]
    public void A_writer_can_declare_what_exists_but_cannot_create_or_change_it()
    {
        _driver.Grant("root", Permission.Admin);
        var writer = _driver.Grant("shop", Permission.Write, "shop.").TokenPrincipal;
        var reader = _driver.Grant("auditor", Permission.Read, "shop.").TokenPrincipal;
        var topic = new SetTopicCommand("shop.events", new TopicRetention(MaxMessages: 5));
        Command[] declarations =
        [
            new CreateSequenceCommand("shop.ids", Start: 100),
            new CreateRegisterCommand("shop.invoices", "INV-{id}", new PeriodRule(PeriodKind.None)),
            topic,
        ];

        foreach (var declaration in declarations)
        {
            Assert.Equal(CommandStatus.Forbidden, GetStatus(writer, declaration));
            _driver.Apply(declaration);
            Assert.Equal(CommandStatus.Ok, GetStatus(writer, declaration));
            Assert.Equal(CommandStatus.Forbidden, GetStatus(reader, declaration));
        }

        Assert.Equal(
            CommandStatus.ConfigurationMismatch,
            GetStatus(writer, new CreateSequenceCommand("shop.ids", Start: 1))
        );
        Assert.Equal(CommandStatus.Forbidden, GetStatus(writer, topic with { IsUpdate = true }));
    }

    [Fact]
    public void A_writer_can_create_the_topic_of_a_replica_within_its_prefix()
    {
        _driver.Grant("root", Permission.Admin);
        var writer = _driver.Grant("shop", Permission.Write, "shop.").TokenPrincipal;
        var retention = new TopicRetention(MaxMessages: 5, RequireCheckpoint: true);

        Assert.Equal(CommandStatus.Ok, GetStatus(writer, new SetTopicCommand("shop.stock", retention)));
        Assert.Equal(CommandStatus.Forbidden, GetStatus(writer, new SetTopicCommand("bank.stock", retention)));
    }

    private CommandStatus GetStatus(Principal principal, Command command) => _driver.ApplyAs(principal, command).Status;
}
