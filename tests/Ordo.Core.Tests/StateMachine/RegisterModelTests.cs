using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// Issues, retries, voids and archives numbers, closes periods and restarts in random order. The results are compared
/// with a model that lists every issued number.
/// </summary>
public sealed class RegisterModelTests
{
    private const string RegisterName = "invoices";

    public static TheoryData<ulong> RandomSeeds =>
        [.. TestSeed.GetSeeds(TestRun.ChooseCount(usual: 20, exhaustive: 60))];

    [Theory]
    [MemberData(nameof(RandomSeeds))]
    public void Every_number_is_issued_once_and_accounted_for(ulong seed) =>
        new RegisterModelScenario(new SeededRandom(seed)).Run();

    private sealed class IssuedNumber(string text, int year, DateOnly date, string? key)
    {
        public string FormattedNumber { get; } = text;
        public int PeriodStartYear { get; } = year;
        public DateOnly DocumentDate { get; } = date;
        public string? IdempotencyKey { get; } = key;
        public string? VoidReason { get; set; }
        public string? ArchiveMarker { get; set; }
    }

    private sealed class RegisterModelScenario(SeededRandom random)
    {
        private readonly List<IssuedNumber> _issuedNumbers = [];
        private readonly HashSet<int> _closedYears = [];

        // A chronological register requires the dates within a year to be in order. This maps each year to the earliest
        // date allowed for its next number.
        private readonly Dictionary<int, DateOnly> _lastDocumentDateByYear = [];
        private readonly bool _isChronological = random.NextBool(0.5);
        private StateMachineDriver _driver = new();

        public void Run()
        {
            _driver.Apply(
                new CreateRegisterCommand(
                    RegisterName,
                    "INV-{yyyy}-{id:000}",
                    new PeriodRule(PeriodKind.Year, 701),
                    _isChronological
                )
            );
            for (var step = 0; step < 300; step++)
            {
                switch (random.Next(12))
                {
                    case 0:
                        VoidRandomNumberAndVerify();
                        break;
                    case 1 when random.NextBool(0.3):
                        ArchiveNumbersAndVerify();
                        break;
                    case 2 when random.NextBool(0.3):
                        CloseOrReopenPeriod();
                        break;
                    case 3 when random.NextBool(0.5):
                        RestartFromSnapshot();
                        break;
                    default:
                        IssueRandomNumbersAndVerify();
                        break;
                }
            }

            RestartFromSnapshot();
            var unarchived = _issuedNumbers
                .Where(number => number.ArchiveMarker is null)
                .OrderBy(number => number.PeriodStartYear)
                .ThenBy(number => number.FormattedNumber, StringComparer.Ordinal)
                .ToList();
            Assert.Equal(
                unarchived.Select(number =>
                    (
                        number.FormattedNumber,
                        (DateOnly?)number.DocumentDate,
                        number.IdempotencyKey ?? "",
                        number.VoidReason
                    )
                ),
                RegisterTests
                    .ReadAllNumbers(_driver.State, RegisterName)
                    .Select(number =>
                        (number.FormattedNumber, number.DocumentDate, number.IdempotencyKey, number.VoidReason)
                    )
            );
            Assert.Equal(unarchived.Count, _driver.State.Registers.RetainedNumberCount);
        }

        private void IssueRandomNumbersAndVerify()
        {
            var date = new DateOnly(2026, 1, 1).AddDays(random.Next(900));
            var year = date.Month >= 7 ? date.Year : date.Year - 1;
            var (key, count) = (random.NextBool(0.7) ? $"k{random.Next(60)}" : null, 1 + random.Next(3));
            var result = _driver.Apply(new IssueNumbersCommand(RegisterName, date, count, key));
            if (
                key is not null
                && _issuedNumbers.Where(number => number.IdempotencyKey == key).ToList() is { Count: > 0 } issuedForKey
            )
            {
                var expected =
                    issuedForKey.Count != count ? CommandStatus.IdempotencyKeyReused
                    : issuedForKey.Exists(number => number.VoidReason is not null) ? CommandStatus.NumberVoided
                    : CommandStatus.Ok;
                Assert.Equal(expected, result.Status);
                Assert.True(
                    expected == CommandStatus.IdempotencyKeyReused
                        || FormatIssuedNumbers(result)
                            .SequenceEqual(issuedForKey.Select(number => number.FormattedNumber))
                );
                return;
            }

            if (_closedYears.Contains(year))
            {
                Assert.Equal(CommandStatus.PeriodClosed, result.Status);
                return;
            }

            var issuedInYear = _issuedNumbers.Where(number => number.PeriodStartYear == year).ToList();
            var effectiveDate =
                _isChronological && _lastDocumentDateByYear.GetValueOrDefault(year) > date
                    ? _lastDocumentDateByYear[year]
                    : date;
            Assert.Equal(
                Enumerable.Range(issuedInYear.Count + 1, count).Select(id => $"INV-{year}-{id:000}"),
                FormatIssuedNumbers(result)
            );
            Assert.Equal((CommandStatus.Ok, effectiveDate), (result.Status, result.Ids.Template!.DocumentDate));
            _lastDocumentDateByYear[year] =
                _lastDocumentDateByYear.GetValueOrDefault(year) > effectiveDate
                    ? _lastDocumentDateByYear[year]
                    : effectiveDate;
            _issuedNumbers.AddRange(
                FormatIssuedNumbers(result).Select(text => new IssuedNumber(text, year, effectiveDate, key))
            );
        }

        private void VoidRandomNumberAndVerify()
        {
            if (_issuedNumbers.Count == 0)
            {
                return;
            }

            var number = _issuedNumbers[random.Next(_issuedNumbers.Count)];
            var result = _driver.Apply(new VoidNumberCommand(RegisterName, number.FormattedNumber, "reason"));
            Assert.Equal(
                number.ArchiveMarker is not null ? CommandStatus.NumberArchived
                    : number.VoidReason is not null ? CommandStatus.NumberAlreadyVoided
                    : CommandStatus.Ok,
                result.Status
            );
            if (result.Status == CommandStatus.Ok)
            {
                number.VoidReason = "reason";
                var predecessor = _issuedNumbers.LastOrDefault(other =>
                    other.PeriodStartYear == number.PeriodStartYear
                    && (other.VoidReason is null || other.ArchiveMarker is not null)
                );
                _lastDocumentDateByYear[number.PeriodStartYear] =
                    predecessor is null ? default
                    : predecessor.ArchiveMarker is null ? predecessor.DocumentDate
                    : _lastDocumentDateByYear[number.PeriodStartYear]; // Archiving erased the predecessor's date.
            }
        }

        /// <summary>
        /// Exports the register, applies up to two other commands, and then archives the exported numbers.
        /// </summary>
        private void ArchiveNumbersAndVerify()
        {
            var (position, exported) = (
                _driver.State.Position,
                RegisterTests.ReadAllNumbers(_driver.State, RegisterName).ToDictionary(number => number.FormattedNumber)
            );
            for (var interleavedCommands = random.Next(3); interleavedCommands > 0; interleavedCommands--)
            {
                if (random.NextBool(0.5))
                {
                    IssueRandomNumbersAndVerify();
                }
                else
                {
                    VoidRandomNumberAndVerify();
                }
            }

            var result = _driver.Apply(new ArchiveNumbersCommand(RegisterName, "", position));
            var changed = _issuedNumbers.Any(number =>
                number.VoidReason is not null
                && exported.TryGetValue(number.FormattedNumber, out var exportedNumber)
                && exportedNumber.VoidReason is null
            );
            Assert.Equal(changed ? CommandStatus.RegisterChanged : CommandStatus.Ok, result.Status);
            foreach (
                var number in _issuedNumbers.Where(number => !changed && exported.ContainsKey(number.FormattedNumber))
            )
            {
                // Archiving deletes the number from the register, so the export must show whether the number was
                // voided.
                Assert.Equal(number.VoidReason, exported[number.FormattedNumber].VoidReason);
                number.ArchiveMarker = "written";
            }
        }

        private void CloseOrReopenPeriod()
        {
            var year = 2025 + random.Next(4);
            var shouldClose = !_closedYears.Contains(year) && random.NextBool(0.5);
            _ = shouldClose ? _closedYears.Add(year) : _closedYears.Remove(year);
            Assert.Equal(
                CommandStatus.Ok,
                _driver.Apply(new ClosePeriodCommand(RegisterName, $"{year}", shouldClose)).Status
            );
        }

        private void RestartFromSnapshot()
        {
            var loaded = SnapshotHelpers.LoadStateFromSnapshot(_driver.State.ToSnapshotBytes());
            Assert.Equal(_driver.State.Hash, loaded.Hash);
            _driver = new StateMachineDriver(loaded);
        }

        private static IEnumerable<string> FormatIssuedNumbers(CommandResult result) =>
            Enumerable
                .Range(0, (int)(result.Ids.LastId - result.Ids.FirstId + 1))
                .Select(index => result.Ids.Template!.Format(result.Ids.FirstId + index));
    }
}
