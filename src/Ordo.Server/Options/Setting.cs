namespace Ordo.Server.Options;

/// <summary>
/// Says what is wrong with a value: its key, the value or null when it is not set, and what is allowed.
/// </summary>
internal delegate ConfigurationException Wrong(string key, string? value, string allowed);

/// <summary>One key of the configuration: which values are allowed, and where it stands in the options.</summary>
internal sealed record Setting(
    string Key,
    string Allowed,
    string What,
    Predicate<string> IsAllowed,
    Func<OrdoMemberOptions, string> Of,
    Action<OrdoMemberOptions, string> Set
)
{
    public static Setting Number(
        string key,
        long min,
        long max,
        string unit,
        string what,
        Func<OrdoMemberOptions, long> of,
        Action<OrdoMemberOptions, long> set
    ) =>
        new(
            key,
            $"{min} to {max} {unit}",
            what,
            value => long.TryParse(value, out var number) && number >= min && number <= max,
            options => $"{of(options)}",
            (options, value) => set(options, long.Parse(value))
        );

    public static Setting Milliseconds(
        string key,
        long min,
        long max,
        string what,
        Func<OrdoMemberOptions, TimeSpan> of,
        Action<OrdoMemberOptions, TimeSpan> set
    ) =>
        Number(
            key,
            min,
            max,
            "milliseconds",
            what,
            options => (long)of(options).TotalMilliseconds,
            (options, value) => set(options, TimeSpan.FromMilliseconds(value))
        );

    public static Setting Word(
        string key,
        string[] words,
        string what,
        Func<OrdoMemberOptions, string> of,
        Action<OrdoMemberOptions, string> set
    ) =>
        new(
            key,
            string.Join(", ", words),
            what,
            value => words.Contains(value, StringComparer.OrdinalIgnoreCase),
            of,
            set
        );

    public static Setting Text(
        string key,
        string allowed,
        string what,
        Func<OrdoMemberOptions, string> of,
        Action<OrdoMemberOptions, string> set
    ) => new(key, allowed, what, _ => true, of, set);
}
