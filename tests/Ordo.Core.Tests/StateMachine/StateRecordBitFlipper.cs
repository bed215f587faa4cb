using System.Reflection;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// Simulates memory corruption by flipping bits in the records of a state. It finds the records by reflection, so it
/// also covers the records of new features.
/// </summary>
internal static class StateRecordBitFlipper
{
    private const BindingFlags InstanceFieldBindingFlags =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>
    /// Returns the type of each record, and an action that flips one bit in that record. The action's argument selects
    /// the bit.
    /// </summary>
    public static List<(Type Type, Action<int> FlipBit)> FindFlippableRecords(OrdoState state)
    {
        var found = new List<(Type, Action<int>)>();
        WalkObjectGraph(state, new HashSet<object>(ReferenceEqualityComparer.Instance), found);
        return found;
    }

    private static void WalkObjectGraph(object owner, HashSet<object> seen, List<(Type, Action<int>)> found)
    {
        if (owner is Topic topic && !seen.Contains(topic))
        {
            found.AddRange(FindFlippableRecordsInTopic(topic));
        }
        else if (owner is Register register && !seen.Contains(register))
        {
            found.AddRange(FindFlippableRecordsInRegister(register));
        }
        else if (owner is HistoryModule && seen.Add(owner))
        {
            found.AddRange(FindFlippableRows<string, ScopeRow>(GetField<HistoryModule>("_scopes").GetValue(owner)));
            found.AddRange(
                FindFlippableRows<BucketId, UsageBucket>(GetField<HistoryModule>("_buckets").GetValue(owner))
            );
            WalkObjectGraph(GetField<HistoryModule>("_lastScope").GetValue(owner)!, seen, found);
        }

        if (owner is string or Delegate or Type or StateLimits || !seen.Add(owner))
        {
            return;
        }

        if (owner is Array array)
        {
            for (var i = 0; i < array.Length; i++)
            {
                var index = i;
                VisitValue(array.GetValue(index), value => array.SetValue(value, index), seen, found);
            }

            return;
        }

        foreach (var field in GetAllInstanceFields(owner.GetType()))
        {
            VisitValue(field.GetValue(owner), value => field.SetValue(owner, value), seen, found);
        }
    }

    private static void VisitValue(
        object? value,
        Action<object> setValue,
        HashSet<object> seen,
        List<(Type, Action<int>)> found
    )
    {
        switch (value)
        {
            case null:
            case ConsumerState: // See FindFlippableRecordsInTopic.
            case TombstoneRow { SequenceName: null }:
            case NumberFormatRow { FormatPattern: null }: // Lists and dictionaries have spare slots that hold no row.
                break;
            case IStateRecord record:
                found.Add((record.GetType(), bit => setValue(FlipBitInField(record, bit))));
                break;
            case StoredResponse { Bytes: { } bytes } when seen.Add(bytes):
                found.Add((typeof(StoredResponse), bit => FlipBit(bytes, bit)));
                break;
            case StoredResponse:
                break;
            default:
                if (!value.GetType().IsPrimitive)
                {
                    WalkObjectGraph(value, seen, found);
                }

                break;
        }
    }

    /// <summary>
    /// Finds the consumers of a topic, which the general search cannot change.
    /// </summary>
    private static IEnumerable<(Type, Action<int>)> FindFlippableRecordsInTopic(Topic topic)
    {
        var consumers =
            (IDictionary<string, ConsumerState>)
                GetField<RowTable<string, ConsumerState>>("_rows").GetValue(topic.Consumers)!;
        foreach (var (name, consumer) in consumers)
        {
            yield return (typeof(ConsumerState), bit =>
                consumers[name] = consumer with
                {
                    Cursor = consumer.Cursor with { NextOffset = consumer.Cursor.NextOffset ^ (1L << (bit % 64)) },
                }
            );
        }
    }

    /// <summary>
    /// Finds the counters and series of a register, which are not stored as rows.
    /// </summary>
    private static IEnumerable<(Type, Action<int>)> FindFlippableRecordsInRegister(Register register)
    {
        foreach (var record in register.Periods.Records.EnumerateAll())
        {
            yield return (typeof(PeriodTable), bit => FlipBit(record, bit));
        }

        var series = ((string Name, ulong Owner)[])GetField<SeriesTable>("_series").GetValue(register.Series)!;
        foreach (var index in Enumerable.Range(0, register.Series.Count))
        {
            yield return (typeof(SeriesRow), bit =>
                series[index] = ((string, ulong))FlipBitInField(series[index], bit)
            );
        }
    }

    private static IEnumerable<(Type, Action<int>)> FindFlippableRows<TKey, TRow>(object? table)
        where TKey : notnull
        where TRow : IStateRecord
    {
        var rows = (IDictionary<TKey, TRow>)GetField<RowTable<TKey, TRow>>("_rows").GetValue(table)!;
        foreach (var (key, row) in rows)
        {
            yield return (typeof(TRow), bit => rows[key] = (TRow)FlipBitInField(row, bit));
        }
    }

    private static void FlipBit(byte[] bytes, int bit) => bytes[bit / 8 % bytes.Length] ^= (byte)(1 << (bit % 8));

    private static FieldInfo GetField<T>(string name) => typeof(T).GetField(name, InstanceFieldBindingFlags)!;

    private static object FlipBitInField(object record, int bit)
    {
        var fields = GetAllInstanceFields(record.GetType()).ToArray();
        var field = fields[bit / 64 % fields.Length];
        var value = field.GetValue(record) ?? (field.FieldType == typeof(string) ? "" : null);
        field.SetValue(record, FlipBitInValue(value, bit % 64));
        return record;
    }

    private static object FlipBitInValue(object? value, int bit) =>
        value switch
        {
            null => 0L, // The flag of an optional number.
            byte number => (byte)(number ^ (1 << (bit % 8))),
            TopicRetention retention => FlipBitInField(retention, bit * 7),
            BucketId or HistoryCounts or MessagePosition => FlipBitInField(value, bit * 7),
            BudgetKind kind => (BudgetKind)((int)kind ^ 1),
            Suspension suspension => (Suspension)FlipBitInValue((byte)suspension, bit),
            bool flag => !flag,
            int number => number ^ (1 << (bit % 32)),
            long number => number ^ (1L << bit),
            ulong number => number ^ (1UL << bit),
            Primitives.MemberId member => new Primitives.MemberId(member.Value ^ (1 << (bit % 32))),
            "" => "\0", // An empty string can be damaged only in its length.
            string text => string.Create(text.Length, text, (span, source) =>
            {
                source.CopyTo(span);
                span[bit / 7 % span.Length] ^= (char)(1 << (bit % 7));
            }),
            DateOnly day => DateOnly.FromDayNumber(day.DayNumber ^ (1 << (bit % 20))),
            PeriodRule rule => rule with { YearStartMonthDay = rule.YearStartMonthDay ^ (1 << (bit % 20)) },
            _ => throw new InvalidOperationException(
                $"Cannot flip a bit in a field of type {value.GetType()}. Add a case to {nameof(FlipBitInValue)}."
            ),
        };

    public static IEnumerable<FieldInfo> GetAllInstanceFields(Type type)
    {
        for (var declaring = type; declaring is not null; declaring = declaring.BaseType)
        {
            foreach (
                var field in declaring.GetFields(InstanceFieldBindingFlags).Where(field => !field.FieldType.IsPointer)
            )
            {
                yield return field;
            }
        }
    }
}
