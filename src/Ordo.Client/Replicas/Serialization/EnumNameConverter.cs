using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Ordo.Client;

/// <summary>Writes enums by name, so that a value keeps its meaning when the members get other numbers.</summary>
/// <remarks>
/// <see cref="JsonStringEnumConverter"/> is not enough. It writes a combination of flags under a name such as
/// <c>All</c>, which may include more flags in the next version. It also chooses an arbitrary alias, and reads a number
/// as whichever member has that number today.
/// </remarks>
[RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
[RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
internal sealed class EnumNameConverter : JsonConverterFactory
{
    public override bool CanConvert(Type typeToConvert) => typeToConvert.IsEnum;

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        (JsonConverter)Activator.CreateInstance(typeof(Converter<>).MakeGenericType(typeToConvert))!;

    private sealed class Converter<T> : TextConverter<T>
        where T : struct, Enum
    {
        private const string FlagSeparator = ", ";
        private const char AliasSeparator = '=';

        private readonly bool _isFlags = typeof(T).IsDefined(typeof(FlagsAttribute), inherit: false);
        private readonly Dictionary<string, long> _valuesByName;

        /// <summary>All names of each value. Single flags come before their combinations.</summary>
        private readonly OrderedDictionary<long, string> _namesByValue = [];

        public Converter()
        {
            _valuesByName = Enum.GetNames<T>().ToDictionary(name => name, name => ToBits(Enum.Parse<T>(name)));
            var aliasesByValue = _valuesByName.Keys.Order(StringComparer.Ordinal).GroupBy(name => _valuesByName[name]);
            foreach (var aliases in aliasesByValue.OrderBy(aliases => long.PopCount(aliases.Key)))
            {
                _namesByValue.Add(aliases.Key, string.Join(AliasSeparator, aliases));
            }
        }

        protected override string Format(T value)
        {
            var bits = ToBits(value);
            if (_isFlags && bits != 0)
            {
                return string.Join(FlagSeparator, FormatFlags(bits));
            }

            return _namesByValue.GetValueOrDefault(bits) ?? FormatNumber(bits);
        }

        protected override T Parse(string text)
        {
            var parts = text.Split(FlagSeparator);
            if (parts.Length > 1 && !_isFlags)
            {
                throw new JsonException($"{typeof(T).Name} needs the attribute [Flags] to hold '{text}'.");
            }

            return FromBits(parts.Select(ParsePart).Aggregate((left, right) => left | right));
        }

        private static long ToBits(T value) =>
            Type.GetTypeCode(typeof(T)) == TypeCode.UInt64
                ? unchecked((long)Convert.ToUInt64(value, CultureInfo.InvariantCulture))
                : Convert.ToInt64(value, CultureInfo.InvariantCulture);

        private static T FromBits(long bits) => (T)Enum.ToObject(typeof(T), bits);

        private static string FormatNumber(long bits) => bits.ToString(CultureInfo.InvariantCulture);

        private IEnumerable<string> FormatFlags(long bits)
        {
            var remaining = bits;
            foreach (var (flag, names) in _namesByValue)
            {
                if ((bits & flag) == flag && (remaining & flag) != 0)
                {
                    remaining &= ~flag;
                    yield return names;
                }
            }

            if (remaining != 0)
            {
                yield return FormatNumber(remaining);
            }
        }

        private long ParsePart(string text) =>
            long.TryParse(text, CultureInfo.InvariantCulture, out var number)
                ? ParseUnnamed(number)
                : ParseAliases(text);

        private long ParseUnnamed(long bits)
        {
            var text = FormatNumber(bits);
            var meaning = Format(FromBits(bits));
            if (meaning != text && !(_isFlags && bits == 0))
            {
                throw new JsonException(
                    $"The number {text} had no name, but would now become {typeof(T).Name}.{meaning}. "
                        + "Leave this number without a name."
                );
            }

            return bits;
        }

        private long ParseAliases(string text)
        {
            var names = text.Split(AliasSeparator);
            var values = names.Where(_valuesByName.ContainsKey).Select(name => _valuesByName[name]).Distinct().ToList();
            return values switch
            {
                [var value] => value,
                [] => throw new JsonException(
                    $"{typeof(T).Name} has no member '{names[0]}'. Declare it. If you renamed it, keep the old name "
                        + $"as an alias ({names[0]} = NewName)."
                ),
                _ => throw new JsonException(
                    $"The members {string.Join(" and ", names)} of {typeof(T).Name} are no longer equal. "
                        + "Rename the one whose meaning has changed."
                ),
            };
        }
    }
}
