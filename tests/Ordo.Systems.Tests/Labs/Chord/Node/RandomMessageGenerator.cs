using System.Collections;
using System.Globalization;
using System.Reflection;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Keys;
using Ordo.Systems.Labs.Chord.Core.Messages;

namespace Ordo.Systems.Tests.Labs.Chord.Node;

/// <summary>Generates random messages by reflection, so that new message types are covered automatically.</summary>
internal sealed class RandomMessageGenerator(Random random)
{
    private static readonly NullabilityInfoContext NullabilityContext = new();

    private static readonly string[] SampleStrings =
    [
        "",
        " ",
        "Kazan",
        "“some” key",
        "0",
        "24",
        "ключ",
        "\u0000",
        "\uffff",
        "👑 a 👑",
        new('x', 70_000),
    ];

    public static IReadOnlyList<Type> MessageTypes { get; } =
    [
        .. typeof(RingMessage)
            .Assembly.GetTypes()
            .Where(type => type.IsSubclassOf(typeof(RingMessage)) && !type.IsAbstract),
    ];

    /// <summary>Creates a random message of the given type.</summary>
    public RingMessage CreateMessage(Type messageType)
    {
        var message = (RingMessage)CreateRandomInstance(messageType);
        return message switch
        {
            OperationOutcome
            {
                Owner: null,
                Kind: OutcomeKind.Success or OutcomeKind.AlreadyExists or OutcomeKind.NotFound
            } outcome => outcome with
            {
                Kind = OutcomeKind.Unknown,
            },
            Operation { Kind: OperationKind.PutIfAbsent or OperationKind.Put } operation => operation with
            {
                Text = operation.Text ?? "",
            },
            Operation operation => operation with { Text = null },
            _ => message,
        };
    }

    /// <summary>Creates an envelope for a message.</summary>
    public Envelope CreateEnvelope(RingMessage message) => new(CreateNodeRef(), CreateNodeRef(), message);

    /// <summary>Formats all fields of a message for comparison.</summary>
    public static string FormatMessage(object? value) =>
        value switch
        {
            null => "null",
            string text => $"'{text}'",
            RingId id => $"{id}",
            IEnumerable list => $"[{string.Join(", ", list.Cast<object?>().Select(FormatMessage))}]",
            IFormattable formattable => formattable.ToString(null, CultureInfo.InvariantCulture),
            bool flag => $"{flag}",
            _ =>
                $"{value.GetType().Name}({string.Join(", ", GetWritableProperties(value.GetType()).Select(property => $"{property.Name} = {FormatMessage(property.GetValue(value))}"))})",
        };

    /// <summary>Returns the settable properties, which make up a message's content.</summary>
    private static PropertyInfo[] GetWritableProperties(Type type) =>
        [.. type.GetProperties().Where(property => property.CanWrite)];

    private object CreateRandomInstance(Type type)
    {
        var constructor = type.GetConstructors().MaxBy(constructor => constructor.GetParameters().Length)!;
        var instance = constructor.Invoke([.. constructor.GetParameters().Select(CreateRandomArgument)]);
        foreach (
            var extraProperty in GetWritableProperties(type)
                .ExceptBy(constructor.GetParameters().Select(parameter => parameter.Name!), property => property.Name)
        )
        {
            extraProperty.SetValue(instance, CreateRandomValue(extraProperty.PropertyType, maxCount: 5));
        }

        return instance;
    }

    private object? CreateRandomArgument(ParameterInfo parameter)
    {
        var info = NullabilityContext.Create(parameter);
        var type = Nullable.GetUnderlyingType(parameter.ParameterType) ?? parameter.ParameterType;
        if (info.ReadState == NullabilityState.Nullable && random.Next(2) == 0)
        {
            return null;
        }

        // The codec treats an empty error message as no error, so use a nonempty text that survives encoding and
        // decoding.
        return parameter.Name == "Error"
            ? "too late"
            : CreateRandomValue(
                type,
                parameter.Name == nameof(StoreEntry.RecentOperationIds) ? StoreEntry.MaxRecentOperationIds : 5
            );
    }

    private object CreateRandomValue(Type type, int maxCount)
    {
        if (type == typeof(RingId))
        {
            return CreateRingId();
        }

        if (type == typeof(NodeRef))
        {
            return CreateNodeRef();
        }

        if (type == typeof(string))
        {
            return SampleStrings[random.Next(SampleStrings.Length)];
        }

        if (type.IsEnum)
        {
            return random.GetItems([.. Enum.GetValues(type).Cast<object>()], 1)[0];
        }

        if (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IReadOnlyList<>))
        {
            var itemType = type.GetGenericArguments()[0];
            var list = Array.CreateInstance(itemType, random.Next(maxCount + 1));
            for (var i = 0; i < list.Length; i++)
            {
                list.SetValue(CreateRandomValue(itemType, maxCount), i);
            }

            return list;
        }

        if (type == typeof(TimeSpan))
        {
            return TimeSpan.FromMilliseconds(random.Next());
        }

        return Type.GetTypeCode(type) switch
        {
            TypeCode.UInt64 => (ulong)random.NextInt64(long.MinValue, long.MaxValue),
            TypeCode.Int64 => random.NextInt64(long.MinValue, long.MaxValue),
            TypeCode.Int32 => random.Next(int.MinValue, int.MaxValue),
            TypeCode.Boolean => random.Next(2) == 0,
            _ => CreateRandomInstance(type),
        };
    }

    private RingId CreateRingId() =>
        new(new UInt128((ulong)random.NextInt64(), (ulong)random.NextInt64()), (uint)random.Next());

    private NodeRef CreateNodeRef() => new(CreateRingId(), $"host-{random.Next(100)}:{random.Next(1, 65536)}");
}
