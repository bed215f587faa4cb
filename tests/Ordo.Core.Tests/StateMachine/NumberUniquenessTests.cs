using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// Tests that no two numbers of a sequence have the same text, even if case is ignored. Formats, series, dates and IDs
/// are built from the same few characters, so that a missing rule soon produces a duplicate.
/// </summary>
public sealed class NumberUniquenessTests
{
    [Fact]
    public void No_text_repeats_across_series_periods_format_changes_trims_and_restores()
    {
        var seed = (ulong)TestSeed.Get();
        var random = new SeededRandom(seed);
        var statuses = new HashSet<CommandStatus>();
        for (var round = 0; round < TestRun.ChooseCount(usual: 80, exhaustive: 400); round++)
        {
            new Scenario(random, statuses, $"seed {seed}, round {round}").Run();
        }

        Assert.Superset(
            new HashSet<CommandStatus>
            {
                CommandStatus.FormatConflict,
                CommandStatus.SeriesConflict,
                CommandStatus.NumberTooLong,
                CommandStatus.SequenceSuspended,
            },
            statuses
        );
    }

    /// <summary>The history of one register. The scenario remembers the numbers that a restore loses.</summary>
    private sealed class Scenario(SeededRandom random, HashSet<CommandStatus> statuses, string description)
    {
        private const string Name = "numbers";
        private const int StepCount = 120;

        private static readonly string[] HostileSeries = ["1", "11", "12", "1-1", "1-", "-1", "A", "a", "A1", "1A"];
        private static readonly string[] ExtraTokens =
        [
            "-",
            "-",
            "1",
            "1",
            "A",
            "a",
            "{MM}",
            "{end:yy}",
            "{luhn}",
            "{mod97}",
        ];
        private static readonly DateOnly[] Dates =
        [
            new(2011, 1, 1),
            new(2011, 11, 11),
            new(2011, 12, 11),
            new(2012, 1, 1),
            new(2012, 11, 12),
        ];

        private readonly HashSet<string> _texts = new(StringComparer.OrdinalIgnoreCase);
        private readonly Dictionary<PeriodKey, (long Id, string Text)> _lastNumbers = [];
        private readonly List<string> _voidableNumbers = [];
        private readonly bool _hasSeries = random.NextBool(0.5);
        private StateMachineDriver _driver = new();
        private PeriodRule _rule;
        private OrdoState _backup = new();
        private long _startId;

        public void Run()
        {
            Create();
            for (var step = 0; step < StepCount; step++)
            {
                Action action = random.Next(50) switch
                {
                    0 => Trim,
                    1 => BackUp,
                    2 => Restore,
                    3 => VoidAll,
                    4 or 5 => ChangeFormat,
                    _ => Issue,
                };
                action();
            }

            _driver.State.CreateSnapshot().VerifyContentHash();
        }

        private void Create()
        {
            var kind = Pick(PeriodKind.Year, Pick(Enum.GetValues<PeriodKind>()));
            var allowsFiscalYear = kind is PeriodKind.Year or PeriodKind.Quarter or PeriodKind.Month;
            _rule = new PeriodRule(kind, allowsFiscalYear ? Pick(101, 1201) : 101);
            _startId = Pick(1, 1, 9, 98);
            var format = GenerateFormat();
            var shortestLength = NumberFormat.Parse(format, _rule).FormatExample(_startId).Length;
            Require(
                new CreateRegisterCommand(
                    Name,
                    format,
                    _rule,
                    random.NextBool(0.3),
                    _startId,
                    MaxLength: Pick(NumberFormat.MaxNumberLength, shortestLength + 2)
                )
            );
            BackUp();
        }

        private string GenerateFormat()
        {
            string[] periodTokens = _rule.Kind switch
            {
                PeriodKind.Quarter => ["{q}"],
                PeriodKind.Month => ["{MM}"],
                PeriodKind.Week => ["{ww}"],
                PeriodKind.Day => ["{MM}", "{dd}"],
                _ => [],
            };
            while (true)
            {
                string[] tokens =
                [
                    Pick("{id}", "{id}", "{id:00}"),
                    Pick("{yy}", "{yy}", "{yy}", "{yyyy}", ""),
                    _hasSeries ? "{series}" : "",
                    .. periodTokens.Where(_ => random.NextBool(0.9)),
                    .. Enumerable.Range(0, random.Next(3)).Select(_ => Pick(ExtraTokens)),
                ];
                var format = string.Concat(tokens.OrderBy(_ => random.NextUInt64()));
                if (NumberFormat.Validate(format, _rule) is null)
                {
                    return format;
                }
            }
        }

        private void Issue()
        {
            var (date, series) = (Pick(Dates), _hasSeries ? Pick(HostileSeries) : "");
            var preview = _driver.State.Registers.Preview(Name, date, series);
            var result = Apply(new IssueNumbersCommand(Name, date, Pick(1, 1, 12), Series: series));
            if (result.Status != CommandStatus.Ok)
            {
                return;
            }

            var ids = result.Ids;
            var texts = ids.Template!.FormatRange(ids.FirstId, ids.LastId).ToList();
            texts.ForEach(text => Check(_texts.Add(text), $"{text} was issued twice"));
            Check(preview.Payload == ids with { LastId = ids.FirstId }, $"{texts[0]} differs from its preview");

            var key = new PeriodKey(_rule.GetPeriodStartDate(date), series);
            var expectedId = _lastNumbers.TryGetValue(key, out var last) ? last.Id + 1 : _startId;
            Check(ids.FirstId == expectedId, $"{texts[0]} should have the ID {expectedId}");
            _lastNumbers[key] = (ids.LastId, texts[^1]);
            _voidableNumbers.AddRange(texts);
        }

        private void ChangeFormat()
        {
            var before = RegisterTests.ReadAllNumbers(_driver.State, Name);
            var earlierFormats = _driver.State.Registers.DescribeRegister(Name)!.Formats;
            var format = random.NextBool(0.2)
                ? earlierFormats[random.Next(earlierFormats.Count)].Format
                : GenerateFormat();
            var fromPeriod = Pick("", _rule.GetPeriodName(_rule.GetPeriodStartDate(Pick(Dates))));
            if (Apply(new ChangeFormatCommand(Name, format, fromPeriod)).Payload is ChangedFormat change)
            {
                var formats = _driver.State.Registers.DescribeRegister(Name)!.Formats;
                Check(formats.Contains((change.FromPeriod, format)), $"{format} does not begin in {change.FromPeriod}");
                Check(before.SequenceEqual(RegisterTests.ReadAllNumbers(_driver.State, Name)), "a number has changed");

                // An operator has to repeat a format change that a restore has undone. A new backup avoids that.
                BackUp();
            }
        }

        private void VoidAll()
        {
            foreach (var text in _voidableNumbers)
            {
                var voided = Require(new VoidNumberCommand(Name, text, "unused")).GetPayload<VoidedNumber>();
                Check(voided.Template.Format(voided.Id) == text, $"{text} identified another number");
            }

            _voidableNumbers.Clear();
            ChangeFormat();
        }

        private void Trim()
        {
            _driver.CloseAndTrim(Name, _rule.GetPeriodName(_rule.GetPeriodStartDate(Dates[0])));
            _voidableNumbers.Clear();
        }

        private void BackUp() => _backup = _driver.State.Reload();

        /// <summary>Restores the backup, and raises one counter at a time while requests keep arriving.</summary>
        private void Restore()
        {
            var state = _backup.Reload();
            state.PrepareForRestoredCluster([], nowMs: 0);
            _driver = new StateMachineDriver(state);
            _voidableNumbers.Clear();
            foreach (var (_, text) in _lastNumbers.Values.ToList())
            {
                Issue();
                Require(Resume.EarlierBatch(Name, text));
            }

            Require(Resume.Omitted(Name));
        }

        private CommandResult Apply(Command command)
        {
            var result = _driver.Apply(command);
            statuses.Add(result.Status);
            return result;
        }

        private CommandResult Require(Command command)
        {
            var result = Apply(command);
            Check(result.Status == CommandStatus.Ok, $"{command.GetType().Name} failed with {result.Status}");
            return result;
        }

        private void Check(bool condition, string problem)
        {
            if (!condition)
            {
                var formats = _driver.State.Registers.DescribeRegister(Name)?.Formats ?? [];
                Assert.Fail($"{description}: {problem}. {_rule}, formats {string.Join(' ', formats)}");
            }
        }

        private T Pick<T>(params T[] values) => values[random.Next(values.Length)];
    }
}
