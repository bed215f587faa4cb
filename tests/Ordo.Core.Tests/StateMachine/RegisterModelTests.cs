using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// Issues, retries, voids and trims numbers, closes periods and restarts in random order. The results are compared with
/// a model that lists every issued number. The model has no tails and no store, so no result may depend on them.
/// </summary>
public sealed class RegisterModelTests
{
    private const string RegisterName = "invoices";

    [Fact]
    public void Every_number_is_issued_once_and_accounted_for()
    {
        var seen = new HashSet<Situation>();
        foreach (var seed in TestSeed.GetSeeds(TestRun.ChooseCount(usual: 24, exhaustive: 200)))
        {
            var scenario = new Scenario(new SeededRandom(seed), seen);
            if (Record.Exception(scenario.Run) is { } failure)
            {
                Assert.Fail($"seed {seed}, step {scenario.Step}: {failure}");
            }
        }

        Assert.Empty(Enum.GetValues<Situation>().Except(seen));
    }

    /// <summary>What the scenarios together must have covered.</summary>
    private enum Situation
    {
        ReplayAfterRetention,
        OtherDate,
        ReuseOfTrimmedKey,
        TrimOfOpenPeriod,
        TrimWithinRetention,
    }

    private sealed class Number(int year, string series, long id, DateOnly date, string? key)
    {
        public int Year => year;
        public string Series => series;
        public DateOnly Date => date;
        public string? Key => key;
        public string Text => $"{(series is "" ? "INV" : series)}-{year}-{id:000}";
        public bool IsInRange { get; init; }
        public string? VoidReason { get; set; }
        public bool IsTrimmed { get; set; }
    }

    private sealed record Request(List<Number> Numbers, long KeyRetentionEndsAtMs)
    {
        public Number First => Numbers[0];

        public bool IsVoided => Numbers.Exists(number => number.VoidReason is not null);
    }

    private sealed class Scenario(SeededRandom random, HashSet<Situation> seen)
    {
        private const int StepCount = 400;
        private const int KeyCount = 30;

        private readonly List<Number> _numbers = [];
        private readonly Dictionary<string, Request> _lastRequestByKey = [];
        private readonly HashSet<int> _closedYears = [];

        /// <summary>The earliest date that the next number of a counter can get in a chronological register.</summary>
        private readonly Dictionary<(int Year, string Series), DateOnly> _lastDates = [];

        /// <summary>Snapshots that are not written yet, and the bytes that they had when they were captured.</summary>
        private readonly Queue<(StateSnapshot Snapshot, byte[] Bytes)> _snapshots = [];

        private readonly bool _isChronological = random.NextBool(0.5);
        private readonly string[] _series = random.NextBool(0.5) ? [""] : ["B", "A"];

        private StateMachineDriver _driver = new();
        private long _retentionMs = 10_000;
        private int _lastTrimmedYear;

        public int Step { get; private set; }

        private OrdoState State => _driver.State;

        public void Run()
        {
            var format = _series is [""] ? "INV-{yyyy}-{id:000}" : "{series}-{yyyy}-{id:000}";
            var rule = new PeriodRule(PeriodKind.Year, YearStartMonthDay: 701);
            AssertOk(new CreateRegisterCommand(RegisterName, format, rule, _isChronological, 1, _retentionMs));
            for (Step = 0; Step < StepCount; Step++)
            {
                _driver.ClusterTimeMs += random.Next(5) * 100;
                PickOperation()();
                VerifyLookup(PickKey());
            }

            VerifyRegister();
            Restart();
            WriteSnapshots();
            State.VerifyHistory();
            RemoveRegister();
        }

        private Action PickOperation() =>
            random.Next(40) switch
            {
                < 5 => VoidNumber,
                < 7 => Trim,
                7 => State.CompactHistory,
                8 => () => State.FreezeHistory(),
                < 11 => CloseOrReopenPeriod,
                < 13 => Restart,
                < 15 => CaptureSnapshot,
                15 => WriteSnapshots,
                16 => ChangeRetention,
                17 => AddRange,
                18 => VerifyRegister,
                _ => Issue,
            };

        private string PickKey() => $"k{random.Next(KeyCount)}";

        private int PickYear() => 2025 + random.Next(4);

        private Request? FindRequest(string? key) =>
            _lastRequestByKey.GetValueOrDefault(key ?? "") is { First.IsTrimmed: false } request ? request : null;

        private void Issue()
        {
            var command = new IssueNumbersCommand(
                RegisterName,
                new DateOnly(2026, 1, 1).AddDays(random.Next(900)),
                Count: 1 + random.Next(3),
                random.NextBool(0.8) ? PickKey() : null,
                _series[random.Next(_series.Length)]
            );
            if (_lastRequestByKey.TryGetValue(command.IdempotencyKey ?? "", out var earlier) && random.NextBool(0.7))
            {
                var date = random.NextBool(0.5) ? earlier.First.Date : command.DocumentDate;
                command = command with
                {
                    DocumentDate = date,
                    Count = earlier.Numbers.Count,
                    Series = earlier.First.Series,
                };
            }

            var request = FindRequest(command.IdempotencyKey);
            Cover(Situation.ReuseOfTrimmedKey, earlier is not null && request is null);
            var result = _driver.Apply(command);
            if (request is not null)
            {
                VerifyRetry(command, request, result);
            }
            else if (_closedYears.Contains(GetYear(command.DocumentDate)))
            {
                Assert.Equal(CommandStatus.PeriodClosed, result.Status);
            }
            else if (GetYear(command.DocumentDate) <= _lastTrimmedYear)
            {
                Assert.Equal(CommandStatus.PeriodTrimmed, result.Status);
            }
            else
            {
                VerifyNewNumbers(command, result);
            }
        }

        private void VerifyRetry(IssueNumbersCommand command, Request request, CommandResult result)
        {
            var (first, date) = (request.First, command.DocumentDate);
            var isInRetention = _driver.ClusterTimeMs < request.KeyRetentionEndsAtMs;
            var hasSameFields = command.Count == request.Numbers.Count && command.Series == first.Series;
            var hasFittingDate = _isChronological
                ? date <= first.Date && GetYear(date) == first.Year
                : date == first.Date;
            if (!hasSameFields || !hasFittingDate)
            {
                Assert.Equal(CommandStatus.IdempotencyKeyReused, result.Status);
                if (request.IsVoided)
                {
                    Assert.Equal(new ReusedIdempotencyKey(request.KeyRetentionEndsAtMs), result.Payload);
                }
                else
                {
                    AssertIssued(request, result.Ids);
                }

                Cover(Situation.OtherDate, hasSameFields);
                return;
            }

            Assert.Equal(request.IsVoided ? CommandStatus.NumberVoided : CommandStatus.Ok, result.Status);
            Assert.True(result.IsReplayedByIdempotencyKey);
            AssertIssued(request, result.Ids);
            Cover(Situation.ReplayAfterRetention, !isInRetention);
        }

        private void VerifyNewNumbers(IssueNumbersCommand command, CommandResult result)
        {
            var (year, series, key) = (GetYear(command.DocumentDate), command.Series, command.IdempotencyKey);
            var latestDate = Max(_lastDates.GetValueOrDefault((year, series)), command.DocumentDate);
            var date = _isChronological ? latestDate : command.DocumentDate;
            var request = new Request(
                [.. GetNextIds(year, series, command.Count).Select(id => new Number(year, series, id, date, key))],
                key is null ? 0 : _driver.ClusterTimeMs + _retentionMs
            );

            Assert.Equal((CommandStatus.Ok, false), (result.Status, result.IsReplayed));
            AssertIssued(request, result.Ids);
            _lastDates[(year, series)] = latestDate;
            _numbers.AddRange(request.Numbers);
            if (key is not null)
            {
                _lastRequestByKey[key] = request;
            }
        }

        private void AddRange()
        {
            if (PickNumber() is not { Year: var year, Series: var series })
            {
                return;
            }

            if (year <= _lastTrimmedYear)
            {
                var advance = new AdvanceSequenceCommand(RegisterName, GetNumbers(year, series).Last().Text);
                Assert.Equal(CommandStatus.PeriodTrimmed, _driver.Apply(advance).Status);
                return;
            }

            var date = _lastDates[(year, series)] = Max(_lastDates[(year, series)], new DateOnly(year, 7, 1));
            var ids = GetNextIds(year, series, count: 1 + random.Next(6));
            _numbers.AddRange(ids.Select(id => new Number(year, series, id, date, key: null) { IsInRange = true }));
            AssertOk(new AdvanceSequenceCommand(RegisterName, _numbers[^1].Text));
        }

        private void VoidNumber()
        {
            if (PickNumber() is not { } number)
            {
                return;
            }

            var expected = number switch
            {
                { IsTrimmed: true } => CommandStatus.PeriodTrimmed,
                { VoidReason: not null } => CommandStatus.NumberAlreadyVoided,
                _ => CommandStatus.Ok,
            };
            Assert.Equal(expected, _driver.Apply(new VoidNumberCommand(RegisterName, number.Text, "reason")).Status);
            if (expected != CommandStatus.Ok)
            {
                return;
            }

            number.VoidReason = "reason";
            var last = GetNumbers(number.Year, number.Series).LastOrDefault(n => n.VoidReason is null);
            _lastDates[(number.Year, number.Series)] = last?.Date ?? default;
        }

        private void Trim()
        {
            var through = PickYear();
            var years = _numbers
                .Where(n => !n.IsTrimmed && n.Year <= through)
                .Select(n => n.Year)
                .Distinct()
                .Order()
                .ToList();
            var result = _driver.Apply(new TrimRegisterCommand(RegisterName, $"{through}"));
            foreach (var year in years)
            {
                var isOpen = !_closedYears.Contains(year);
                if (
                    isOpen
                    || _lastRequestByKey.Values.Any(request =>
                        request.First.Year == year && request.KeyRetentionEndsAtMs > _driver.ClusterTimeMs
                    )
                )
                {
                    Assert.Equal(
                        isOpen ? CommandStatus.PeriodNotClosed : CommandStatus.KeysStillRetained,
                        result.Status
                    );
                    Cover(isOpen ? Situation.TrimOfOpenPeriod : Situation.TrimWithinRetention);
                    return;
                }
            }

            Assert.Equal(CommandResult.Ok(new TrimmedRegister(years.Count)), result);
            _lastTrimmedYear = years.LastOrDefault(_lastTrimmedYear);
            _numbers.ForEach(number => number.IsTrimmed = number.Year <= _lastTrimmedYear);
            _closedYears.RemoveWhere(year => year <= _lastTrimmedYear);
            VerifyRegister();
        }

        private void ChangeRetention()
        {
            _retentionMs = 1000 * (1 + random.Next(20));
            AssertOk(new SetKeyRetentionCommand(RegisterName, _retentionMs));
        }

        private void CloseOrReopenPeriod()
        {
            var year = PickYear();
            if (year <= _lastTrimmedYear)
            {
                var reopen = new ClosePeriodCommand(RegisterName, $"{year}", IsClosed: false);
                Assert.Equal(CommandStatus.PeriodTrimmed, _driver.Apply(reopen).Status);
                return;
            }

            var shouldClose = !_closedYears.Remove(year) && random.NextBool(0.5);
            if (shouldClose)
            {
                _closedYears.Add(year);
            }

            AssertOk(new ClosePeriodCommand(RegisterName, $"{year}", shouldClose));
        }

        private void Restart()
        {
            var loaded = State.Reload();
            Assert.Equal(Summarize(State), Summarize(loaded));
            _driver = new StateMachineDriver(loaded) { ClusterTimeMs = _driver.ClusterTimeMs };

            static (StateHash, QuotaUsage, HistoryCounts) Summarize(OrdoState state) =>
                (state.Hash, state.Quotas.GetUsage(QuotaResource.Registers), state.HistoryCounts);
        }

        private void CaptureSnapshot()
        {
            var bytes = State.ToSnapshotBytes();
            _snapshots.Enqueue((State.CreateSnapshot(), bytes));
        }

        private void WriteSnapshots()
        {
            while (_snapshots.TryDequeue(out var captured))
            {
                Assert.Equal(captured.Bytes, captured.Snapshot.ToBytes());
            }
        }

        private void RemoveRegister()
        {
            if (_numbers.Exists(number => !number.IsTrimmed))
            {
                var status = _driver.Apply(new DeleteSequenceCommand(RegisterName)).Status;
                Assert.Equal(CommandStatus.RegisterNotEmpty, status);
            }

            _numbers.ForEach(number => AssertOk(new ClosePeriodCommand(RegisterName, $"{number.Year}")));
            AssertOk(new DeleteSequenceCommand(RegisterName, Purge: true));
            Assert.Equal((0, 0), (State.Quotas.Memory.UsedBytes, State.Quotas.Disk.UsedBytes));
            State.CreateSnapshot().VerifyContentHash();
        }

        private void VerifyLookup(string key)
        {
            var request = FindRequest(key);
            var isFound = State.Sequences.TryGetIdempotencyKeyInfo(
                RegisterName,
                key,
                _driver.ClusterTimeMs,
                out var info
            );
            Assert.Equal(request is not null, isFound);
            if (request is not null)
            {
                var ids = new IssuedIds(info.FirstId, info.LastId, Step: 1, info.ExpiresAtMs, info.NumberTemplate);
                AssertIssued(request, ids);
                Assert.Equal(request.IsVoided, info.IsVoided);
            }

            var listed = RegisterTests.ReadAllNumbers(State, RegisterName, new RegisterQuery { IdempotencyKey = key });
            Assert.Equal(
                _numbers.Where(number => number.Key == key && !number.IsTrimmed).Select(number => number.Text),
                listed.Select(number => number.FormattedNumber)
            );
        }

        private void VerifyRegister()
        {
            var retained = _numbers
                .Where(number => !number.IsTrimmed)
                .OrderBy(number => number.Year)
                .ThenBy(number => number.Series, StringComparer.Ordinal)
                .ToList();
            Assert.Equal(
                retained.Select(n => (n.Text, n.IsInRange ? null : (DateOnly?)n.Date, n.Key ?? "", n.VoidReason)),
                ReadSingleNumbers(new RegisterQuery())
                    .Select(n => (n.FormattedNumber, n.DocumentDate, n.IdempotencyKey, n.VoidReason))
            );

            var query = new RegisterQuery { IsVoid = random.NextBool(0.5), IsDescending = random.NextBool(0.5) };
            var selected = retained.Where(n => (n.VoidReason is not null) == query.IsVoid).Select(n => n.Text);
            Assert.Equal(
                query.IsDescending ? selected.Reverse() : selected,
                ReadSingleNumbers(query).Select(n => n.FormattedNumber)
            );

            var description = State.Registers.DescribeRegister(RegisterName)!;
            foreach (var period in description.Periods)
            {
                var numbers = _numbers.FindAll(n => $"{n.Year}" == period.Name && n.Series == period.Series);
                Assert.Equal(numbers.LastOrDefault()?.Text, period.LastFormattedNumber);
                Assert.True(int.Parse(period.Name) > _lastTrimmedYear);
                Assert.Equal(numbers.Count(n => n.VoidReason is not null), period.VoidedCount);
            }
        }

        /// <summary>Reads the register, and expands each range into its numbers.</summary>
        private IEnumerable<IssuedNumberDescription> ReadSingleNumbers(RegisterQuery query) =>
            RegisterTests
                .ReadAllNumbers(State, RegisterName, query)
                .SelectMany(row =>
                {
                    var prefix = row.FormattedNumber[..^$"{row.Id:000}".Length];
                    var numbers = Enumerable
                        .Sequence(row.Id, row.LastId, 1L)
                        .Select(id => row with { FormattedNumber = $"{prefix}{id:000}" });
                    return query.IsDescending ? numbers.Reverse() : numbers;
                });

        /// <summary>Prefers recent numbers, so that voids often reset a date.</summary>
        private Number? PickNumber()
        {
            var count = random.NextBool(0.7) ? Math.Min(_numbers.Count, 12) : _numbers.Count;
            return count == 0 ? null : _numbers[^(1 + random.Next(count))];
        }

        private IEnumerable<Number> GetNumbers(int year, string series) =>
            _numbers.Where(number => number.Year == year && number.Series == series);

        private IEnumerable<int> GetNextIds(int year, string series, int count) =>
            Enumerable.Range(GetNumbers(year, series).Count() + 1, count);

        private void AssertOk(Command command) => Assert.Equal(CommandStatus.Ok, _driver.Apply(command).Status);

        private void Cover(Situation situation, bool hasOccurred = true)
        {
            if (hasOccurred)
            {
                seen.Add(situation);
            }
        }

        private static void AssertIssued(Request expected, IssuedIds ids)
        {
            var template = ids.Template!;
            Assert.Equal(expected.Numbers.Select(number => number.Text), template.FormatRange(ids.FirstId, ids.LastId));
            Assert.Equal(
                (expected.First.Date, expected.KeyRetentionEndsAtMs),
                (template.DocumentDate, ids.KeyRetentionEndsAtMs)
            );
        }

        private static int GetYear(DateOnly date) => date.Month >= 7 ? date.Year : date.Year - 1;

        private static DateOnly Max(DateOnly first, DateOnly second) => first > second ? first : second;
    }
}
