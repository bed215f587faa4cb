using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

public sealed class NextGroupTests
{
    private static readonly DateOnly Day = new(2026, 12, 31);
    private static readonly NextIdsCommand Id = new("a");
    private static readonly IssueNumbersCommand Document = new("r", Day, Series: "A");

    private readonly StateMachineDriver _driver = new();

    public static TheoryData<ulong> Seeds => [1, 2, 3, 4];

    /// <summary>Returns a group with one request for each key.</summary>
    internal static NextGroupCommand ForKeys(string name, params string[] keys) =>
        new([.. keys.Select(key => new NextIdsCommand(name, IdempotencyKey: key))]);

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Group_of_IDs_equals_its_requests(ulong seed)
    {
        var random = new SeededRandom(seed);

        // The sequence is exhausted during the test.
        var create = new CreateSequenceCommand(
            "a",
            long.MaxValue - (7 * 2500),
            Step: 7,
            IdempotencyKeyRetentionMs: 5000
        );
        var statuses = CompareWithSeparateRequests(random, create, PickChange, PickRequest, keyCount: 500);

        Assert.Superset(
            new HashSet<CommandStatus>
            {
                CommandStatus.Ok,
                CommandStatus.IdempotencyKeyReused,
                CommandStatus.QuotaExceeded,
                CommandStatus.SequenceExhausted,
            },
            statuses
        );

        Command PickChange() => Id with { Count = 2, IdempotencyKey = $"{random.Next(500)}" };

        Command PickRequest(string? key) => Id with { IdempotencyKey = key, CreateIfMissing = random.NextBool(0.95) };
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Group_of_documents_equals_its_requests(ulong seed)
    {
        var random = new SeededRandom(seed);
        var rule = new PeriodRule(PeriodKind.Year);

        // The numbers of a period and series become too long after 999.
        var create = new CreateRegisterCommand("r", "{series}-{yy}-{id}", rule, seed % 2 == 0, 1, 5000, MaxLength: 8);
        var statuses = CompareWithSeparateRequests(random, create, PickChange, PickRequest, keyCount: 3000);

        Assert.Superset(
            new HashSet<CommandStatus>
            {
                CommandStatus.Ok,
                CommandStatus.IdempotencyKeyReused,
                CommandStatus.QuotaExceeded,
                CommandStatus.NumberVoided,
                CommandStatus.NumberTooLong,
                CommandStatus.PeriodClosed,
                CommandStatus.SeriesConflict,
            },
            statuses
        );

        Command PickChange() =>
            random.NextBool(0.7)
                ? new VoidNumberCommand("r", $"A-26-{1 + random.Next(200)}", "unused")
                : new ClosePeriodCommand("r", "2027", IsClosed: random.NextBool(0.3));

        Command PickRequest(string? key) =>
            Document with
            {
                IdempotencyKey = key,
                DocumentDate = random.NextBool(0.8) ? Day : Day.AddDays(random.Next(4) - 1),
                Series = random.NextBool(0.9) ? "A" : ((string[])["B", "a", ""])[random.Next(3)],
                Reference = random.NextBool(0.8) ? null : $"order-{random.Next(2)}",
            };
    }

    [Fact]
    public void Neighbors_with_consecutive_numbers_share_one_result()
    {
        _driver.NextIds(key: "used");

        var results = _driver.Apply(ForKeys("a", "v", "w", "used", "x", "y", "z", "y")).GetPayload<GroupResults>();

        Assert.Equal(
            [(2, 3), (1, 1), (4, 6), (5, 5)],
            results.Results.Select(result => (result.Ids.FirstId, result.Ids.LastId))
        );
    }

    [Fact]
    public void Retry_in_a_session_withholds_only_the_number_that_was_voided()
    {
        _driver.Apply(new CreateRegisterCommand("r", "{series}-{id}", new PeriodRule(PeriodKind.None)));
        var request = new SessionRequestId(_driver.OpenSession(), 1, 1);
        var group = new NextGroupCommand([Document, Document, Document, Document with { Series = "a" }]);
        _driver.Apply(group, request);
        _driver.Apply(new VoidNumberCommand("r", "A-2", "unused"));
        var restarted = _driver.Restart();

        Assert.True(restarted.State.TryFindStoredResult(request, group, Principal.System, out var found));
        Assert.All([found, restarted.Apply(group, request)], retry =>
            Assert.Equal(
                ["Ok 1", "NumberVoided 2", "Ok 3", "SeriesConflict "],
                Split(retry).Select(result => $"{result.Status} {(result.Payload as IssuedIds)?.FirstId}")
            )
        );
    }

    [Fact]
    public void Invalid_group_is_rejected_before_and_after_it_is_encoded()
    {
        Command[][] invalid =
        [
            [Id, Id with { Count = 2 }],
            [Id with { Count = 2 }, Id],
            [Id, Id with { IdempotencyKey = "k" }],
            [Id with { IdempotencyKey = "k" }, Id],
            [Id with { IdempotencyKey = "k" }, Id with { IdempotencyKey = "a b" }],
            [Document, Document with { Reference = " " }],
            [Document, Document with { DocumentDate = DateOnly.MaxValue }],
            [.. Enumerable.Repeat(Id, NextGroupCommand.MaxRequests + 1)],
        ];
        foreach (var group in invalid.Select(requests => new NextGroupCommand(requests)))
        {
            var writer = new ByteWriter();
            new CommandHeader(new Origin(new MemberId(1), 1, 1), 1, null, 1, default, null).WriteTo(writer);
            group.WriteTo(writer);

            Assert.NotNull(group.Validate());
            Assert.Throws<MalformedCommandException>(() => _driver.State.Apply(writer.WrittenSpan));
        }
    }

    [Fact]
    public void Group_has_one_name_one_kind_and_no_fence()
    {
        Command[][] invalid =
        [
            [],
            [Id],
            [Id, Id with { Name = "b" }],
            [Id, Document with { RegisterName = "a" }],
            [Id, Id with { Fence = new CommandFence("job", 1) }],
            [new DeleteSequenceCommand("a"), Id],
        ];

        Assert.All(invalid, requests => Assert.NotNull(new NextGroupCommand(requests).Validate()));
    }

    private static List<CommandResult> Split(CommandResult result) =>
        [.. NextGroupCommand.SplitRuns(result.GetPayload<GroupResults>())];

    /// <summary>Applies random groups to one state, and their requests to another. Returns the statuses.</summary>
    /// <remarks>A third state gets the groups too, but never removes its expired keys from the history.</remarks>
    private HashSet<CommandStatus> CompareWithSeparateRequests(
        SeededRandom random,
        Command create,
        Func<Command> pickChange,
        Func<string?, Command> pickRequest,
        int keyCount
    )
    {
        var (separate, uncompacted) = (new StateMachineDriver(), new StateMachineDriver());
        var limitPercent = create is CreateRegisterCommand ? Budget.LimitPercent : Budget.EarlyLimitPercent;
        HashSet<CommandStatus> statuses = [];

        // An entry stores its log position. From 128 to 16,383, every position takes two bytes of the quota.
        while (separate.State.Position < 128)
        {
            ApplyToAll(create);
        }

        for (var round = 0; round < 200; round++)
        {
            separate.ClusterTimeMs = uncompacted.ClusterTimeMs = _driver.ClusterTimeMs += random.Next(1000);
            var disk = _driver.State.Quotas.Disk;
            var diskBytes = round % 5 == 4 ? (disk.UsedBytes + random.Next(1000)) * 100 / limitPercent : 1L << 30;
            ApplyToAll(new SetBudgetsCommand(_driver.State.Quotas.Memory.Bytes, diskBytes));
            ApplyToAll(pickChange());
            if (random.NextBool(0.2))
            {
                _driver.State.CompactHistory();
            }

            var hasKeys = random.NextBool(0.8);
            var requests = Enumerable
                .Range(0, 2 + random.Next(NextGroupCommand.MaxRequests - 1))
                .Select(_ => pickRequest(hasKeys ? $"{random.Next(keyCount)}" : null))
                .ToList();

            var results = Split(_driver.Apply(new NextGroupCommand(requests)));
            uncompacted.Apply(new NextGroupCommand(requests));

            Assert.Equal(requests.Select(request => separate.Apply(request) with { IsTransient = false }), results);
            Assert.Equal(uncompacted.State.Hash, _driver.State.Hash);
            Assert.Equal(separate.State.HistoryCounts, _driver.State.HistoryCounts);
            statuses.UnionWith(results.Select(result => result.Status));
        }

        Assert.Equal(
            RegisterTests.ReadAllNumbers(separate.State, "r"),
            RegisterTests.ReadAllNumbers(_driver.State, "r")
        );
        _driver.Restart().State.VerifyHistory();
        return statuses;

        void ApplyToAll(Command command) =>
            Assert.Single(new[] { _driver, separate, uncompacted }.Select(driver => driver.Apply(command)).Distinct());
    }
}
