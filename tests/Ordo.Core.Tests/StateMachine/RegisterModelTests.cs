using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// Next, retry, void, archive, close and restart in every order, against a simple model: a list of all numbers ever
/// given.
/// </summary>
public sealed class RegisterModelTests
{
    private const string Name = "invoices";

    public static TheoryData<ulong> Some => [.. TestSeed.Range(60)];

    [Theory]
    [MemberData(nameof(Some))]
    public void Every_number_is_given_once_and_accounted_for(ulong seed) => new Run(new SeededRandom(seed)).Go();

    private sealed class Number(string text, int year, DateOnly date, string? key)
    {
        public string Text { get; } = text;
        public int Year { get; } = year;
        public DateOnly Date { get; } = date;
        public string? Key { get; } = key;
        public string? Reason { get; set; }
        public string? Archived { get; set; }
    }

    private sealed class Run(SeededRandom random)
    {
        private readonly List<Number> _given = [];
        private readonly HashSet<int> _closed = [];
        private readonly Dictionary<int, DateOnly> _last = []; // What the predecessor of the next number of a year is dated.
        private readonly bool _chronological = random.Chance(0.5);
        private Driver _driver = new();

        public void Go()
        {
            _driver.Apply(new RaiseLevelCommand(FeatureLevel.Registers));
            _driver.Apply(
                new CreateRegisterCommand(
                    Name,
                    "INV-{yyyy}-{id:000}",
                    new PeriodRule(PeriodKind.Year, 701),
                    _chronological
                )
            );
            for (var step = 0; step < 300; step++)
            {
                switch (random.Below(12))
                {
                    case 0:
                        Void();
                        break;
                    case 1 when random.Chance(0.3):
                        Archive();
                        break;
                    case 2 when random.Chance(0.3):
                        Close();
                        break;
                    case 3 when random.Chance(0.5):
                        Restart();
                        break;
                    default:
                        Issue();
                        break;
                }
            }

            Restart();
            var kept = _given
                .Where(number => number.Archived is null)
                .OrderBy(number => number.Year)
                .ThenBy(number => number.Text, StringComparer.Ordinal)
                .ToList();
            Assert.Equal(
                kept.Select(number => (number.Text, (DateOnly?)number.Date, number.Key ?? "", number.Reason)),
                RegisterTests
                    .Read(_driver.State, Name)
                    .Select(number => (number.Text, number.Date, number.Key, number.Reason))
            );
            Assert.Equal(kept.Count, _driver.State.Registers.Count);
        }

        private void Issue()
        {
            var date = new DateOnly(2026, 1, 1).AddDays(random.Below(900));
            var year = date.Month >= 7 ? date.Year : date.Year - 1;
            var (key, count) = (random.Chance(0.7) ? $"k{random.Below(60)}" : null, 1 + random.Below(3));
            var result = _driver.Apply(new IssueCommand(Name, date, count, key));
            if (key is not null && _given.Where(number => number.Key == key).ToList() is { Count: > 0 } before)
            {
                var expected =
                    before.Count != count ? CommandStatus.KeyReused
                    : before.Exists(number => number.Reason is not null) ? CommandStatus.NumberVoid
                    : CommandStatus.Ok;
                Assert.Equal(expected, result.Status);
                Assert.True(
                    expected == CommandStatus.KeyReused
                        || TextsOf(result).SequenceEqual(before.Select(number => number.Text))
                );
                return;
            }

            if (_closed.Contains(year))
            {
                Assert.Equal(CommandStatus.PeriodClosed, result.Status);
                return;
            }

            var ofYear = _given.Where(number => number.Year == year).ToList();
            var dated = _chronological && _last.GetValueOrDefault(year) > date ? _last[year] : date;
            Assert.Equal(
                Enumerable.Range(ofYear.Count + 1, count).Select(id => $"INV-{year}-{id:000}"),
                TextsOf(result)
            );
            Assert.Equal((CommandStatus.Ok, dated), (result.Status, result.Form!.Date));
            _last[year] = _last.GetValueOrDefault(year) > dated ? _last[year] : dated;
            _given.AddRange(TextsOf(result).Select(text => new Number(text, year, dated, key)));
        }

        private void Void()
        {
            if (_given.Count == 0)
            {
                return;
            }

            var number = _given[random.Below(_given.Count)];
            var result = _driver.Apply(new VoidNumberCommand(Name, number.Text, "reason"));
            Assert.Equal(
                number.Archived is not null ? CommandStatus.NumberArchived
                    : number.Reason is not null ? CommandStatus.NumberVoid
                    : CommandStatus.Ok,
                result.Status
            );
            if (result.Status == CommandStatus.Ok)
            {
                number.Reason = "reason";
                var before = _given.LastOrDefault(other =>
                    other.Year == number.Year && (other.Reason is null || other.Archived is not null)
                );
                _last[number.Year] =
                    before is null ? default
                    : before.Archived is null ? before.Date
                    : _last[number.Year]; // An archive is not opened for it.
            }
        }

        /// <summary>Reads the register, lets something happen, and has removed what was read.</summary>
        private void Archive()
        {
            var (position, written) = (
                _driver.State.Position,
                RegisterTests.Read(_driver.State, Name).ToDictionary(number => number.Text)
            );
            for (var between = random.Below(3); between > 0; between--)
            {
                if (random.Chance(0.5))
                {
                    Issue();
                }
                else
                {
                    Void();
                }
            }

            var result = _driver.Apply(new ArchiveCommand(Name, "", position));
            var changed = _given.Any(number =>
                number.Reason is not null && written.TryGetValue(number.Text, out var seen) && seen.Reason is null
            );
            Assert.Equal(changed ? CommandStatus.RegisterChanged : CommandStatus.Ok, result.Status);
            foreach (var number in _given.Where(number => !changed && written.ContainsKey(number.Text)))
            {
                Assert.Equal(number.Reason, written[number.Text].Reason); // Nothing is lost: the archive has it.
                number.Archived = "written";
            }
        }

        private void Close()
        {
            var year = 2025 + random.Below(4);
            var closes = !_closed.Contains(year) && random.Chance(0.5);
            _ = closes ? _closed.Add(year) : _closed.Remove(year);
            Assert.Equal(CommandStatus.Ok, _driver.Apply(new ClosePeriodCommand(Name, $"{year}", closes)).Status);
        }

        private void Restart()
        {
            var loaded = Images.Restore(_driver.State.Image());
            Assert.Equal(_driver.State.Hash, loaded.Hash);
            _driver = new Driver(loaded);
        }

        private static IEnumerable<string> TextsOf(CommandResult result) =>
            Enumerable
                .Range(0, (int)(result.Last - result.First + 1))
                .Select(at => result.Form!.TextOf(result.First + at));
    }
}
