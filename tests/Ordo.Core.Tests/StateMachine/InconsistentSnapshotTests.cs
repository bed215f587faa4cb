using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>Tests snapshots whose hash is correct, but whose records no sequence of commands can produce.</summary>
public sealed class InconsistentSnapshotTests
{
    private static readonly DateOnly Day = new(2026, 1, 1);
    private static readonly RegisterRow Yearly = new(
        "a",
        new PeriodRule(PeriodKind.Year),
        EnforcesDateOrder: true,
        MaxLength: 0,
        CompleteSinceLogPosition: 1
    );
    private static readonly NumberFormatRow Format = new(default, "{yyyy}-{id}", OwnerUserId: 0);
    private static readonly NumberFormatRow SeriesFormat = Format with { FormatPattern = "{series}-{yyyy}-{id}" };
    private static readonly PeriodRow Unused = new(new PeriodKey(Day, Series: ""), StartId: 1, OwnerUserId: 0);
    private static readonly PeriodRow Used = Unused with
    {
        LastIssuedId = 1,
        FirstNumberDate = Day,
        LastNumberDate = Day,
    };
    private static readonly SeriesRow Series = new(Index: 1, "X", OwnerUserId: 0);
    private static readonly PeriodRow InSeries = Used with { Key = new PeriodKey(Day, Series.Name) };
    private static readonly SequenceState Active = SequenceState.Create("a", 1, 1, IdempotencyKeyRules.MinRetentionMs);
    private static readonly SequenceState Suspended = Active with { Suspension = Suspension.Suspended };
    private static readonly TopicRow Topic = new("t", Id: 1, KeyRetentionMs: 1000, default, OwnerUserId: 0);
    private static readonly MessageLogRow Log = MessageLogRow.EmptyAt(new MessagePosition(Offset: 2, Byte: 48));
    private static readonly TreeNode Root = new("/");
    private static readonly TreeNode Child = new("/a") { CreatedPosition = 1 };

    private static readonly Dictionary<string, IStateRecord[]> InvalidSnapshots = new()
    {
        ["register without a format"] = Registers(Yearly),
        ["formats disagree about series"] = Registers(Yearly, Format, SeriesFormat with { EffectiveFromDate = Day }),
        ["series that the format lacks"] = Registers(Yearly, Format, Series),
        ["series before the format"] = Registers(Yearly, Series, SeriesFormat),
        ["period of an unknown series"] = Registers(Yearly, SeriesFormat, InSeries),
        ["period with another case"] = Registers(Yearly, SeriesFormat, Series with { Name = "x" }, InSeries),
        ["series index is skipped"] = Registers(Yearly, SeriesFormat, Series with { Index = 2 }),
        ["series index is repeated"] = Registers(Yearly, SeriesFormat, Series, Series with { Name = "Y" }),
        ["series is repeated"] = Registers(Yearly, SeriesFormat, Series, Series with { Index = 2 }),
        ["series differ by case"] = Registers(Yearly, SeriesFormat, Series, new SeriesRow(2, "x", 0)),
        ["empty series"] = Registers(Yearly, SeriesFormat, Series with { Name = "" }),
        ["period is repeated"] = Registers(Yearly, Format, Used, Used),
        ["period begins in midyear"] = Registers(Yearly, Format, Unused with { Key = new(Day.AddDays(1), "") }),
        ["key expiry out of range"] = Registers(Yearly, Format, Used with { KeyRetentionEndsAtMs = long.MaxValue }),
        ["budget out of range"] = Budget(MemoryBudget.MaxBytes + 1),
        ["numbers without a series"] = Registers(Yearly, SeriesFormat, Used),
        ["first number without a date"] = Registers(Yearly, Format, Used with { FirstNumberDate = default }),
        ["more skipped than numbers"] = Registers(Yearly, Format, Used with { SkippedCount = 2 }),
        ["sequence is suspended, but new names are not"] = [Section("sequences"), Suspended],
        ["number outside its period"] = Registers(Yearly, Format, Used with { LastNumberDate = Day.AddYears(1) }),
        ["more voids than numbers"] = Registers(Yearly, Format, Used with { VoidedCount = 2 }),
        ["period without a successor"] = Registers(Yearly, Format, Unused with { Key = new(new(9999, 1, 1), "") }),
        ["date out of range"] = Registers(
            Yearly,
            Format,
            Used with
            {
                Key = new(new(2100, 1, 1), ""),
                FirstNumberDate = new(2100, 1, 1),
                LastNumberDate = new(2100, 1, 1),
            }
        ),
        ["ID without a successor"] = Registers(Yearly, Format, Used with { LastIssuedId = long.MaxValue }),
        ["position without a successor"] = [Section("core"), new ApplyProgressRow(ulong.MaxValue, 0, 0)],
        ["offset without a successor"] = [Section("topics"), Topic, Log with { End = new(long.MaxValue, 48) }],
        ["first offset beyond the end"] = [Section("topics"), Topic, Log with { FirstOffset = 3 }],
        ["no child statistics"] = Tree(Root),
        ["child is not counted"] = [.. Tree(Root, Child), RootChildCount(0)],
        ["missing parent"] = [.. Tree(Root, Child with { Path = "/a/b" }), RootChildCount(0)],
        ["missing root"] = [.. Tree(Child), new RawRecord(writer => default(ChildStatistics).WriteTo(writer, "/a"))],
        ["child count is too high"] = [.. Tree(Root, Child), RootChildCount(2)],
        ["root can be deleted"] = [.. Tree(Root with { CreatedPosition = 1 }), RootChildCount(0)],
        ["root expires"] = [.. Tree(Root with { Lifetime = NodeLifetime.Ttl }), RootChildCount(0)],
    };

    public static TheoryData<string> InvalidSnapshotNames => [.. InvalidSnapshots.Keys];

    [Fact]
    public void Accepts_the_snapshots_from_which_the_invalid_ones_are_derived()
    {
        Load(Registers(Yearly, Format, Used));
        Load(Registers(Yearly, SeriesFormat, Series, new SeriesRow(2, "Y", 0), Unused, InSeries));
        Load(Budget(MemoryBudget.MaxBytes));
        Load([Section("core"), new ApplyProgressRow(1, 0, 0), Section("topics"), Topic, Log]);
        Load([Section("sequences"), Suspended, new SuspendedNamesRow(Suspension.Suspended, BackupTimeMs: 1)]);
        Load([.. Tree(Root), RootChildCount(0)]);
        Load([.. Tree(Root, Child), RootChildCount(1)]);
    }

    [Theory]
    [MemberData(nameof(InvalidSnapshotNames))]
    public void Rejects_an_inconsistent_snapshot(string name) =>
        Assert.Throws<StateCorruptException>(() => Load(InvalidSnapshots[name]));

    [Theory]
    [InlineData(PeriodKind.Year)]
    [InlineData(PeriodKind.Quarter)]
    public void Stored_date_in_fiscal_year_zero_does_not_overflow(PeriodKind kind) =>
        Assert.Equal(default, new PeriodRule(kind, YearStartMonthDay: 401).GetPeriodStartDate(DateOnly.MinValue));

    [Fact]
    public void Stored_range_that_ends_at_the_largest_ID_is_finite() =>
        Assert.Single(new NumberTemplate(Day, "", 1, "").FormatRange(long.MaxValue, long.MaxValue).Take(2));

    private static IStateRecord[] Registers(params object[] records) =>
        [
            Section("core"),
            new ApplyProgressRow(1, 0, 0),
            Section("sequences"),
            Active,
            Section("registers"),
            .. records.Select(record =>
                record is PeriodRow period ? new RawRecord(period.WriteTo) : (IStateRecord)record
            ),
        ];

    private static IStateRecord[] Budget(long bytes) =>
        [
            Section("quotas"),
            new RawRecord(writer =>
            {
                writer.WriteByte(QuotaTable.BudgetsRecordKind);
                writer.WriteVarUInt64((ulong)bytes);
                writer.WriteVarUInt64(DiskBudget.MaxBytes);
            }),
        ];

    private static IStateRecord[] Tree(params TreeNode[] nodes) =>
        [Section("tree"), .. nodes.Select(node => new RawRecord(node.WriteTo))];

    private static RawRecord RootChildCount(int count) =>
        new(writer => new ChildStatistics { Count = count }.WriteTo(writer, "/"));

    private static RawRecord Section(string name) =>
        new(writer =>
        {
            writer.WriteByte(StateSnapshot.SectionHeaderKind);
            writer.WriteString(name);
            writer.WriteByte(1);
        });

    private static void Load(IStateRecord[] records)
    {
        var loader = new StateSnapshotLoader();
        var end = new RawRecord(writer =>
        {
            writer.WriteByte(StateSnapshot.EndKind);
            writer.WriteUInt64((ulong)records.Length);
            writer.WriteUInt64(loader.ContentHash);
        });

        loader.LoadChunk([StateSnapshot.FormatVersion]);
        foreach (var record in records.Append(end))
        {
            var fields = new ByteWriter();
            record.WriteTo(fields);
            var chunk = new ByteWriter();
            chunk.WriteLengthPrefixedBytes(fields.WrittenSpan);
            loader.LoadChunk(chunk.WrittenSpan);
        }

        loader.Complete();
    }

    private sealed class RawRecord(Action<ByteWriter> write) : IStateRecord
    {
        public Charge Charge => Charge.None;

        public void WriteTo(ByteWriter writer) => write(writer);
    }
}
