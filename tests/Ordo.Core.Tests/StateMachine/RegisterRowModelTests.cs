using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>Compares the rows and counts of a register with a model that lists every number on its own.</summary>
public sealed class RegisterRowModelTests
{
    private const string Name = "inv";
    private const string Period = "2026";
    private const string RestoreReason = "Lost in a restore to 2023-11-14T22:13:20.000Z.";

    private static readonly DateOnly Date = new(2026, 5, 1);

    [Fact]
    public void Every_query_explains_each_selected_number_once()
    {
        foreach (var seed in TestSeed.GetSeeds(TestRun.ChooseCount(usual: 12, exhaustive: 200)))
        {
            var scenario = new Scenario(new SeededRandom(seed));
            if (Record.Exception(scenario.Run) is { } failure)
            {
                Assert.Fail($"seed {seed}, step {scenario.Step}, {scenario.Query}: {failure}");
            }
        }
    }

    /// <remarks>The step is also the wall-clock time, so the numbers of one range are those with equal times.</remarks>
    private sealed class Scenario(SeededRandom random)
    {
        private readonly List<IssuedNumberDescription> _numbers = [];
        private readonly int _startId = random.Next(3);
        private StateMachineDriver _driver = new(new OrdoState());

        public int Step { get; private set; }

        public RegisterQuery Query { get; private set; } = new();

        private OrdoState State => _driver.State;

        private string UserName => $"user{Step}";

        public void Run()
        {
            var rule = new PeriodRule(PeriodKind.Year);
            _driver.CreateOrUpdateUserWithPermission("root", Permission.Admin);
            Require(new CreateRegisterCommand(Name, "{series}-{yyyy}-{id}", rule, StartId: _startId));
            for (Step = 1; Step <= 120; Step++)
            {
                Action operation = random.Next(12) switch
                {
                    < 3 => Issue,
                    < 5 => Advance,
                    5 => Restore,
                    6 => State.CompactHistory,
                    7 => () => _driver = _driver.Restart(),
                    _ => VoidNumber,
                };
                operation();
                VerifyRandomQuery();
                VerifyCounts();
            }

            foreach (var number in _numbers)
            {
                Query = new RegisterQuery(FormattedNumber: number.FormattedNumber);
                Assert.Equal(number, Assert.Single(RegisterTests.ReadAllNumbers(State, Name, Query)));
            }

            State.VerifyHistory();
        }

        private void Issue()
        {
            var (key, reference) = ($"key{Step}", Pick<string?>(null, "order 1", "Auftrag № 2"));
            var added = AddNumbers(number =>
                number with
                {
                    DocumentDate = Date,
                    IdempotencyKey = key,
                    Reference = reference ?? "",
                }
            );
            Require(new IssueNumbersCommand(Name, Date, added.Count, key, added[0].Series, reference));
        }

        private void Advance()
        {
            var reason = Pick("", "migration");
            var added = AddNumbers(number => number with { Kind = RegisterEntryKind.Skipped, Reason = reason });
            Require(new AdvanceSequenceCommand(Name, added[^1].FormattedNumber, reason));
        }

        private void Restore()
        {
            State.PrepareForRestoredCluster([1], nowMs: 0);
            _driver = _driver.Restart();
            var added = AddNumbers(number => number with { Kind = RegisterEntryKind.Restored, Reason = RestoreReason });
            Require(Resume.After(Name, added[^1].FormattedNumber));
        }

        private void VoidNumber()
        {
            var start = random.Next(_numbers.Count + 1);
            var index = _numbers.FindIndex(start, number => number.Kind != RegisterEntryKind.Void);
            if (index < 0)
            {
                return;
            }

            Require(new VoidNumberCommand(Name, _numbers[index].FormattedNumber, "canceled"));
            _numbers[index] = _numbers[index] with
            {
                Kind = RegisterEntryKind.Void,
                VoidedAtMs = Step,
                VoidedBy = UserName,
                VoidReason = "canceled",
            };
        }

        private List<IssuedNumberDescription> AddNumbers(Func<IssuedNumberDescription, IssuedNumberDescription> change)
        {
            var series = Pick("A", "B");
            var added = Enumerable
                .Range(_startId + _numbers.Count(number => number.Series == series), 1 + random.Next(6))
                .Select(id => new IssuedNumberDescription(
                    Period,
                    id,
                    $"{series}-{Period}-{id}",
                    DocumentDate: null,
                    CreatedAtMs: Step,
                    IdempotencyKey: "",
                    VoidedAtMs: 0,
                    VoidReason: null,
                    series
                )
                {
                    CreatedBy = UserName,
                })
                .Select(change)
                .ToList();
            _numbers.AddRange(added);
            return added;
        }

        private void VerifyRandomQuery()
        {
            var fromId = Pick(0, random.Next(Step));
            Query = new RegisterQuery(FromId: fromId, ToId: Pick(long.MaxValue, fromId + random.Next(20)))
            {
                FromDate = Pick<DateOnly?>(null, null, Date, Date.AddDays(1)),
                Series = Pick("", "", "A", "B"),
                IsVoid = Pick<bool?>(null, null, true, false),
                OnlyExceptions = random.NextBool(0.5),
                Reference = random.NextBool(0.1) ? "order 1" : "",
                IsDescending = random.NextBool(0.5),
            };
            var rows = GetExpectedRows();
            Assert.Equal(rows, RegisterTests.ReadAllNumbers(State, Name, Query, limit: Pick(1, 2, 5, 1000)));
            if (rows.Count > 0)
            {
                var index = random.Next(rows.Count);
                var last = Query.IsDescending ? null : rows[index].LastFormattedNumber;
                Query = Query with { AfterNumber = last ?? rows[index].FormattedNumber };
                Assert.Equal(rows.Skip(index + 1), RegisterTests.ReadAllNumbers(State, Name, Query));
            }
        }

        private List<IssuedNumberDescription> GetExpectedRows()
        {
            var rows = new List<IssuedNumberDescription>();
            foreach (var next in _numbers.Where(IsSelected).OrderBy(number => number.Series, StringComparer.Ordinal))
            {
                if (rows is [.., var row] && Continues(row, next))
                {
                    rows[^1] = row with { LastId = next.Id, LastFormattedNumber = next.FormattedNumber };
                }
                else
                {
                    rows.Add(next);
                }
            }

            if (Query.IsDescending)
            {
                rows.Reverse();
            }

            return rows;
        }

        private bool IsSelected(IssuedNumberDescription number) =>
            number.Id >= Query.FromId
            && number.Id <= Query.ToId
            && (Query.FromDate is null || number.DocumentDate is null || number.DocumentDate >= Query.FromDate)
            && (Query.Series is "" || number.Series == Query.Series)
            && (Query.Reference is "" || number.Reference == Query.Reference)
            && (Query.IsVoid is null || Query.IsVoid == (number.Kind == RegisterEntryKind.Void))
            && !(Query.OnlyExceptions && number.Kind == RegisterEntryKind.Issued);

        private bool Continues(IssuedNumberDescription row, IssuedNumberDescription next) =>
            (row.Kind, row.CreatedAtMs, row.LastId + 1) == (next.Kind, next.CreatedAtMs, next.Id)
            && (
                row.Kind == RegisterEntryKind.Skipped
                || (row.Kind == RegisterEntryKind.Restored && Query.OnlyExceptions)
            );

        private void VerifyCounts()
        {
            var counters = State.Registers.DescribePeriod(Name, Period).Report!.Counters;
            foreach (var series in _numbers.GroupBy(number => number.Series))
            {
                var actual = counters.Single(counter => counter.Series == series.Key);
                var byKind = series.ToLookup(number => number.Kind);
                Assert.Equal(series.First().FormattedNumber, actual.FirstFormattedNumber);
                Assert.Equal(series.Last().FormattedNumber, actual.LastFormattedNumber);
                Assert.Equal(byKind[RegisterEntryKind.Issued].LongCount(), actual.IssuedCount);
                Assert.Equal(byKind[RegisterEntryKind.Skipped].LongCount(), actual.SkippedCount);
                Assert.Equal(byKind[RegisterEntryKind.Restored].LongCount(), actual.RestoredCount);
                Assert.Equal(byKind[RegisterEntryKind.Void].LongCount(), actual.VoidedCount);
            }
        }

        /// <summary>Sends a command as a new user, who is deleted before the register is read.</summary>
        private void Require(Command command)
        {
            _driver.WallClockMs = Step;
            var user = _driver.CreateOrUpdateUserWithPermission(UserName, Permission.Admin, Name);
            Assert.Equal(CommandStatus.Ok, _driver.ApplyAs(user.TokenPrincipal, command).Status);
            _driver.RevokeUser(UserName);
        }

        private T Pick<T>(params T[] values) => values[random.Next(values.Length)];
    }
}
