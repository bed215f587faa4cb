using System.Reflection;
using System.Runtime.InteropServices;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// Finds every record that a state holds in memory, by walking all objects that can be reached from it: so a feature
/// that comes later is covered without a word here. Each can have one bit flipped, as broken memory does.
/// </summary>
internal static class RecordsInMemory
{
    private const BindingFlags AllFields =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>What flips a bit, chosen by a number, in each record found; with the record's type.</summary>
    public static List<(Type Type, Action<int> Flip)> Of(OrdoState state)
    {
        var found = new List<(Type, Action<int>)>();
        Walk(state, new HashSet<object>(ReferenceEqualityComparer.Instance), found);
        return found;
    }

    private static void Walk(object holder, HashSet<object> seen, List<(Type, Action<int>)> found)
    {
        if (holder is Topic topic && !seen.Contains(topic))
        {
            found.AddRange(OfTopic(topic));
        }
        else if (holder is Period period && !seen.Contains(period))
        {
            found.AddRange(OfLog(period.Numbers));
        }

        if (holder is string or Delegate or Type or StateLimits || !seen.Add(holder))
        {
            return;
        }

        if (holder is Array array)
        {
            for (var i = 0; i < array.Length; i++)
            {
                var at = i;
                Visit(array.GetValue(at), value => array.SetValue(value, at), seen, found);
            }

            return;
        }

        foreach (var field in Fields(holder.GetType()))
        {
            Visit(field.GetValue(holder), value => field.SetValue(holder, value), seen, found);
        }
    }

    private static void Visit(
        object? value,
        Action<object> store,
        HashSet<object> seen,
        List<(Type, Action<int>)> found
    )
    {
        switch (value)
        {
            case null:
            case OriginRow { Member.IsNone: true } or VoidRow { Name: null } or FormatRow { Name: null }: // Room in a list.
                break;
            case IRecord record:
                found.Add((record.GetType(), bit => store(FlipField(record, bit))));
                break;
            case KeyRecord { Bytes: { } bytes } when seen.Add(bytes):
                found.Add((typeof(KeyRecord), bit => FlipBit(bytes, bit)));
                break;
            case Answer { Bytes: { } bytes } when seen.Add(bytes):
                found.Add((typeof(Answer), bit => FlipBit(bytes, bit)));
                break;
            case KeyRecord or Answer:
                break;
            default:
                if (!value.GetType().IsPrimitive)
                {
                    Walk(value, seen, found);
                }

                break;
        }
    }

    /// <summary>
    /// What a topic holds besides its row and its keys: it is kept as bytes and numbers, whose types tell nothing.
    /// </summary>
    private static IEnumerable<(Type, Action<int>)> OfTopic(Topic topic)
    {
        foreach (var message in OfLog(topic.Messages))
        {
            yield return message;
        }

        foreach (var (name, consumer) in topic.Readers)
        {
            yield return (topic.Readers.GetType(), bit =>
                topic.Readers[name] = consumer with { Next = consumer.Next ^ (1L << (bit % 64)) }
            );
        }

        foreach (var offset in topic.Skipped)
        {
            yield return (topic.Skipped.GetType(), bit =>
                _ = topic.Skipped.Remove(offset) && topic.Skipped.Add(offset ^ (1L << (bit % 64)))
            );
        }

        foreach (
            var part in topic.Checkpoints.Append(topic.Upload).OfType<Checkpoint>().SelectMany(each => each.Records)
        )
        {
            yield return (typeof(Checkpoint), bit => FlipBit(part, bit));
        }

        foreach (var (at, sealedOne) in topic.Checkpoints.Index())
        {
            yield return (typeof(Checkpoint), bit =>
                topic.Checkpoints[at] = sealedOne with { Offset = sealedOne.Offset ^ (1L << (bit % 63)) }
            );
        }
    }

    private static IEnumerable<(Type, Action<int>)> OfLog(RecordLog log)
    {
        for (var offset = log.First; offset < log.Next; offset++)
        {
            Assert.True(MemoryMarshal.TryGetArray(log[offset], out var record));
            yield return (typeof(RecordLog), bit => FlipBit(record, bit));
        }
    }

    private static void FlipBit(ArraySegment<byte> bytes, int bit) =>
        bytes[bit / 8 % bytes.Count] ^= (byte)(1 << (bit % 8));

    private static object FlipField(object record, int bit)
    {
        var fields = Fields(record.GetType()).ToArray();
        var field = fields[bit / 64 % fields.Length];
        field.SetValue(record, Flipped(field.GetValue(record)!, bit % 64));
        return record;
    }

    private static object Flipped(object value, int bit) =>
        value switch
        {
            byte number => (byte)(number ^ (1 << (bit % 8))),
            TopicLimits limits => FlipField(limits, bit * 7),
            bool flag => !flag,
            long number => number ^ (1L << bit),
            ulong number => number ^ (1UL << bit),
            Primitives.MemberId member => new Primitives.MemberId(member.Value ^ (1 << (bit % 32))),
            string text => string.Create(text.Length, text, (span, from) =>
            {
                from.CopyTo(span);
                span[bit / 7 % span.Length] ^= (char)(1 << (bit % 7));
            }),
            DateOnly day => DateOnly.FromDayNumber(day.DayNumber ^ (1 << (bit % 20))),
            PeriodRule rule => rule with { YearBegins = rule.YearBegins ^ (1 << (bit % 20)) },
            _ => throw new InvalidOperationException(
                $"A record has a field of type {value.GetType()}, which this test must learn to flip."
            ),
        };

    public static IEnumerable<FieldInfo> Fields(Type type)
    {
        for (var declaring = type; declaring is not null; declaring = declaring.BaseType)
        {
            foreach (var field in declaring.GetFields(AllFields).Where(field => !field.FieldType.IsPointer))
            {
                yield return field;
            }
        }
    }
}
