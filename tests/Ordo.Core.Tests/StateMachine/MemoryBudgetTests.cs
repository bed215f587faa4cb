namespace Ordo.StateMachine.Tests;

/// <summary>Tests who may use the one memory budget, and what still works when it is full.</summary>
public sealed class MemoryBudgetTests
{
    private const long BudgetBytes = 1_000_000;

    private static readonly DateOnly Date = new(2026, 3, 1);

    private readonly StateMachineDriver _driver = new();
    private readonly AccessUser _admin;
    private readonly AccessUser _shop;
    private readonly AccessUser _other;
    private int _requestCount;

    public MemoryBudgetTests()
    {
        _driver.SetBudget(BudgetBytes);
        _admin = _driver.CreateOrUpdateUserWithPermission("admin", Permission.Admin);
        _shop = _driver.CreateOrUpdateUserWithPermission("shop", Permission.Write);
        _other = _driver.CreateOrUpdateUserWithPermission("other", Permission.Write);
        _driver.Apply(
            new CreateRegisterCommand("invoices", "{series}-{yyyy}{MM}{dd}-{id}", new PeriodRule(PeriodKind.Day))
        );
    }

    public static TheoryData<string> LowPriorityKinds => ["topics", "nodes"];

    public static TheoryData<string> AllKinds => ["numbers", "sequences", "leases", "nodes"];

    /// <summary>Each kind, with counts of numbers that take about 0, 5 and 65 percent of the budget.</summary>
    public static MatrixTheoryData<string, int> AllKindsAndSizes =>
        new(AllKinds.Select(row => row.Data), [0, 620, 8000]);

    private IQuotasView Quotas => _driver.State.Quotas;

    [Theory]
    [MemberData(nameof(AllKinds))]
    public void One_user_can_use_most_of_the_budget_for_any_kind_of_data(string kind)
    {
        Assert.Equal(QuotaScope.Cluster, Fill(_shop, kind).Scope);

        Assert.InRange(Quotas.Memory.GetUsedBytes(_shop), 0.78 * BudgetBytes, 0.95 * BudgetBytes);
    }

    [Theory]
    [MemberData(nameof(LowPriorityKinds))]
    public void Low_priority_data_leaves_space_for_numbers_sessions_and_leases(string kind)
    {
        Add(_shop, "numbers", count: 7000);
        Fill(_shop, kind);
        Fill(_other, kind);

        Add(_shop, "numbers", count: 500);
        Add(_shop, "leases", count: 10);
        Add(_shop, "sessions", count: 100);
        Assert.Equal(100, _driver.State.Sessions.Count);
    }

    [Theory]
    [Tier(TestTier.Integration)]
    [MemberData(nameof(AllKindsAndSizes))]
    public void A_user_who_fills_everything_leaves_space_for_small_and_large_users(string kind, int existingCount)
    {
        Add(_other, "numbers", existingCount);
        Fill(_shop, "nodes");
        Fill(_shop, "numbers");
        Fill(_shop, "leases");
        Add(_shop, "sessions", count: 1000);

        Add(_other, kind, count: 3);
        Assert.All([_shop, _other], user =>
            Assert.Equal(
                Quotas.Memory.GetMaxBytes(QuotaResource.Tree, user),
                _driver.Restart().State.Quotas.Memory.GetMaxBytes(QuotaResource.Tree, user)
            )
        );
    }

    [Fact]
    public void The_topics_of_many_users_leave_space_for_numbers()
    {
        Add(_shop, "numbers", count: 4000);
        for (var i = 0; i < 40; i++)
        {
            Fill(_driver.CreateOrUpdateUserWithPermission($"publisher{i}", Permission.Write), "topics");
        }

        Add(_shop, "numbers", count: 400);
    }

    [Fact]
    public void Freeing_and_filling_again_gains_a_user_nothing()
    {
        for (var round = 0; round < 5; round++)
        {
            Fill(_shop, "topics");
            Add(_other, "numbers", count: 500);
            foreach (var topic in _driver.State.Topics.List("", int.MaxValue))
            {
                _driver.Apply(new DeleteTopicCommand(topic.Name));
            }
        }

        Fill(_shop, "numbers");

        Assert.InRange(Quotas.Memory.UsedBytes, 0.94 * BudgetBytes, 0.95 * BudgetBytes);
    }

    [Fact]
    public void A_users_own_limit_also_reserves_space_for_numbers()
    {
        var limited = _driver.CreateOrUpdateUserWithPermission("shop", Permission.Write, quotaPercent: 10);

        Assert.Equal(
            new ExceededQuota(QuotaResource.Tree, QuotaScope.User, QuotaResource.Tree),
            Fill(limited, "nodes")
        );
        Add(limited, "numbers", count: 100);
        Assert.Equal(
            new ExceededQuota(QuotaResource.Registers, QuotaScope.User, QuotaResource.Tree),
            Fill(limited, "numbers")
        );

        Assert.InRange(Quotas.Memory.GetUsedBytes(limited), 0.09 * BudgetBytes, 0.1 * BudgetBytes);
    }

    [Fact]
    public void Retries_renewals_and_user_changes_work_far_above_the_budget()
    {
        var request = new IssueNumbersCommand("invoices", Date, IdempotencyKey: "order-1", Series: "A");
        var issued = _driver.ApplyAs(_shop.TokenPrincipal, request);
        _driver.SenderPrincipal = _shop.TokenPrincipal;
        var lease = _driver.GrantLease();
        Fill(_shop, "numbers");
        _driver.ApplyAs(Principal.System, new SetBudgetsCommand(BudgetBytes / 2));

        var session = _driver.OpenSession();
        Assert.Equal(issued.Ids, _driver.Apply(request, new SessionRequestId(session, 1, 1)).Ids);
        Assert.Equal([LeaseDriverExtensions.TtlMs], _driver.RenewLeases(lease));
        _driver.SenderPrincipal = _admin.TokenPrincipal;
        _driver.CreateOrUpdateUserWithPermission("new", Permission.Read);
        _driver.RevokeUser("other");
    }

    private void Add(AccessUser user, string kind, int count)
    {
        for (var i = 0; i < count; i++)
        {
            Assert.Equal(CommandStatus.Ok, _driver.ApplyAs(user.TokenPrincipal, CreateCommand(kind)).Status);
        }
    }

    private ExceededQuota Fill(AccessUser user, string kind)
    {
        for (var i = 0; i < BudgetBytes / 20; i++)
        {
            if (_driver.ApplyAs(user.TokenPrincipal, CreateCommand(kind)) is { Status: not CommandStatus.Ok } rejection)
            {
                return rejection.GetPayload<ExceededQuota>();
            }
        }

        throw new InvalidOperationException($"The {kind} were never rejected.");
    }

    private Command CreateCommand(string kind)
    {
        var unique = $"{++_requestCount:D36}";
        return kind switch
        {
            // A number takes a noticeable amount of memory only if it begins a counter.
            "numbers" => new IssueNumbersCommand(
                "invoices",
                Date.AddDays(_requestCount / 50),
                1,
                unique,
                $"S{_requestCount % 50}"
            ),
            "sequences" => new NextIdsCommand(unique),
            "leases" => new CreateLeaseCommand(TtlMs: 10_000),
            "sessions" => new CreateSessionCommand(),
            "topics" => new PublishCommand(unique, [new MessageContent(new byte[100])]),
            "nodes" => new UpdateTreeCommand([new CreateNode($"/{unique}", null)], AclIdentity.Anyone),
            _ => throw new ArgumentOutOfRangeException(nameof(kind)),
        };
    }
}
