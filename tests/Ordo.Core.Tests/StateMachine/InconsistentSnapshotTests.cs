using System.Text;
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
        MaxLength: 0
    );
    private static readonly NumberFormatRow Format = new(default, "{yyyy}-{id}", OwnerUserId: 0);
    private static readonly NumberFormatRow SeriesFormat = Format with { FormatPattern = "{series}-{yyyy}-{id}" };
    private static readonly PeriodRow Unused = new(new PeriodKey(Day, Series: ""), StartId: 1, OwnerUserId: 0);
    private static readonly PeriodRow Used = Unused with { LastIssuedId = 1, LastDocumentDate = Day };
    private static readonly PeriodRow Archived = Used with { FirstStoredId = 2, LastDocumentDate = default };
    private static readonly SeriesRow Series = new(Index: 1, "X", OwnerUserId: 0);
    private static readonly PeriodRow InSeries = Archived with { Key = new PeriodKey(Day, Series.Name) };
    private static readonly PendingPurgeRow Purge = new(Day, LogPosition: 1);
    private static readonly VoidedNumberRow Voided = new(NumberId: 1, 1, VoidedAtMs: 1, "typo", 0, IsInReserve: false);
    private static readonly SequenceState Active = SequenceState.Create("a", 1, 1, IdempotencyKeyRules.MinRetentionMs);
    private static readonly SequenceState Suspended = Active with { Suspension = Suspension.Suspended };
    private static readonly TopicRow Topic = new("t", Id: 1, FirstRetainedOffset: 1, default, OwnerUserId: 0);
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
        ["period is repeated"] = Registers(Yearly, Format, Archived, Used, Number(Day)),
        ["period begins in midyear"] = Registers(Yearly, Format, Archived with { Key = new(Day.AddDays(1), "") }),
        ["purge of future numbers"] = Registers(Yearly, Format, Purge with { LogPosition = 2 }, Used, Number(Day)),
        ["purge is repeated"] = Registers(Yearly, Format, Purge, Purge, Used, Number(Day)),
        ["purge of no period"] = Registers(Yearly, Format, Purge with { PeriodStartDate = Day.AddDays(1) }),
        ["purge after its period"] = Registers(Yearly, Format, Used, Number(Day), Purge),
        ["number in an archived period"] = Registers(Yearly, Format, Archived, Number(Day)),
        ["void in an archived period"] = Registers(Yearly, Format, Archived, Voided),
        ["void is repeated"] = Registers(Yearly, Format, Used, Number(Day), Voided, Voided),
        ["request beyond the last ID"] = Registers(Yearly, Format, Used, Request("k", count: 2)),
        ["request without a key"] = Registers(Yearly, Format, Used, Request("")),
        ["request with an invalid key"] = Registers(Yearly, Format, Used, Request("a b")),
        ["key expiry out of range"] = Registers(Yearly, Format, Used, Request("k", expiresAtMs: long.MaxValue)),
        ["budget out of range"] = Budget(MemoryBudget.MaxBytes + 1),
        ["numbers without a series"] = Registers(Yearly, SeriesFormat, Archived),
        ["missing number"] = Registers(Yearly, Format, Used),
        ["missing number is void"] = Registers(Yearly, Format, Used, Voided),
        ["range beyond the last ID"] = Registers(Yearly, Format, Used, Range(2)),
        ["empty range"] = Registers(Yearly, Format, Used, Range(0), Number(Day)),
        ["start was lowered"] = Registers(Yearly, Format, Archived with { DeclaredStartId = 2 }),
        ["sequence is suspended, but new names are not"] = [Section("sequences"), Suspended],
        ["number outside its period"] = Registers(Yearly, Format, Used, Number(Day.AddYears(1))),
        ["void time out of range"] = Registers(
            Yearly,
            Format,
            Used,
            Number(Day),
            Voided with
            {
                VoidedAtMs = long.MaxValue,
            }
        ),
        ["period without a successor"] = Registers(Yearly, Format, Archived with { Key = new(new(9999, 1, 1), "") }),
        ["date out of range"] = Registers(
            Yearly,
            Format,
            Archived with
            {
                Key = new(new(2100, 1, 1), ""),
                LastDocumentDate = new(2100, 1, 1),
            }
        ),
        ["ID without a successor"] = Registers(
            Yearly,
            Format,
            Used with
            {
                FirstStoredId = long.MaxValue,
                LastIssuedId = long.MaxValue,
            },
            Number(Day)
        ),
        ["position without a successor"] = [Section("core"), new ApplyProgressRow(ulong.MaxValue, 0, 0)],
        ["offset without a successor"] = [Section("topics"), Topic with { FirstRetainedOffset = long.MaxValue }],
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
        Load(Registers(Yearly, Format, Used, Number(Day), Voided));
        Load(Registers(Yearly, Format, Archived));
        Load(Registers(Yearly, SeriesFormat, Series, new SeriesRow(2, "Y", 0), Unused, InSeries));
        Load(Registers(Yearly, Format, Purge, Used, Request("k"), Voided with { IsInReserve = true }));
        Load(Budget(MemoryBudget.MaxBytes));
        Load([Section("core"), new ApplyProgressRow(1, 0, 0), Section("topics"), Topic]);
        Load(Registers(Yearly, Format, Used, Range(1), Voided));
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

    private static IStateRecord[] Registers(params IStateRecord[] records) =>
        [
            Section("core"),
            new ApplyProgressRow(1, 0, 0),
            Section("sequences"),
            Active,
            Section("registers"),
            .. records,
        ];

    private static IStateRecord[] Budget(long bytes) =>
        [
            Section("quotas"),
            new RawRecord(writer =>
            {
                writer.WriteByte(QuotaTable.BudgetRecordKind);
                writer.WriteVarUInt64((ulong)bytes);
            }),
        ];

    private static IStateRecord[] Tree(params TreeNode[] nodes) =>
        [Section("tree"), .. nodes.Select(node => new RawRecord(node.WriteTo))];

    private static RawRecord RootChildCount(int count) =>
        new(writer => new ChildStatistics { Count = count }.WriteTo(writer, "/"));

    private static RawRecord Number(DateOnly date) =>
        new(writer => new IssuedNumberRow { IssuedAtLogPosition = 1, DocumentDate = date }.WriteTo(writer));

    private static RawRecord Request(string key, int count = 1, long expiresAtMs = 1) =>
        new(writer =>
            new IssuedNumberRow
            {
                IssuedAtLogPosition = 1,
                DocumentDate = Day,
                IdempotencyKey = Encoding.ASCII.GetBytes(key),
                RequestedCount = count,
                KeyExpiresAtMs = expiresAtMs,
            }.WriteTo(writer)
        );

    private static RawRecord Range(int count) =>
        new(writer =>
        {
            writer.WriteByte((byte)RegisterRecordKind.NumberRange);
            writer.WriteVarUInt64(1); // The log position.
            writer.WriteVarUInt64((ulong)Day.DayNumber);
            writer.WriteVarUInt64(0); // The owner.
            writer.WriteVarUInt64((ulong)count);
        });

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
