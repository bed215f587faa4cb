namespace Ordo.Server.Options;

/// <summary>
/// Says what is wrong with a value: its key, the value or null when it is not set, and what is allowed.
/// </summary>
internal delegate ConfigurationException SettingErrorFactory(string key, string? value, string allowed);

/// <summary>One key of the configuration: which values are allowed, and where it stands in the options.</summary>
internal sealed record SettingDefinition(
    string Key,
    string AllowedValuesText,
    string Description,
    Predicate<string> IsValidValue,
    Func<OrdoMemberOptions, string> GetValue,
    Action<OrdoMemberOptions, string> SetValue
)
{
    public static SettingDefinition ForNumber(
        string key,
        long min,
        long max,
        string unit,
        string description,
        Func<OrdoMemberOptions, long> getValue,
        Action<OrdoMemberOptions, long> setValue
    ) =>
        new(
            key,
            $"{min} to {max} {unit}",
            description,
            value => long.TryParse(value, out var number) && number >= min && number <= max,
            options => $"{getValue(options)}",
            (options, value) => setValue(options, long.Parse(value))
        );

    public static SettingDefinition ForMilliseconds(
        string key,
        long min,
        long max,
        string description,
        Func<OrdoMemberOptions, TimeSpan> getValue,
        Action<OrdoMemberOptions, TimeSpan> setValue
    ) =>
        ForNumber(
            key,
            min,
            max,
            "milliseconds",
            description,
            options => (long)getValue(options).TotalMilliseconds,
            (options, value) => setValue(options, TimeSpan.FromMilliseconds(value))
        );

    public static SettingDefinition ForChoice(
        string key,
        string[] choices,
        string description,
        Func<OrdoMemberOptions, string> getValue,
        Action<OrdoMemberOptions, string> setValue
    ) =>
        new(
            key,
            string.Join(", ", choices),
            description,
            value => choices.Contains(value, StringComparer.OrdinalIgnoreCase),
            getValue,
            setValue
        );

    public static SettingDefinition ForText(
        string key,
        string allowed,
        string description,
        Func<OrdoMemberOptions, string> getValue,
        Action<OrdoMemberOptions, string> setValue
    ) => new(key, allowed, description, _ => true, getValue, setValue);
}
