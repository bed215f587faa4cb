namespace Ordo.Server.Options;

/// <summary>Writes the one-line messages for invalid and unknown settings.</summary>
/// <param name="keyPrefix">The text before each key, such as the name of the configuration section.</param>
/// <param name="getSource">Returns where the value of a key came from. Null if the sources are not known.</param>
internal sealed class SettingErrorFormatter(string keyPrefix, Func<string, string>? getSource = null)
{
    /// <summary>Describes a value that is not allowed, or a missing one if <paramref name="value"/> is null.</summary>
    public string Invalid(string key, string? value, string allowed) =>
        value is null
            ? $"{keyPrefix}{key} is not set; allowed: {allowed}."
            : $"{keyPrefix}{key} is '{value}'{FormatSource(key)}; allowed: {allowed}.";

    /// <summary>
    /// Describes an unknown key. The value is omitted, because it may be a secret whose key was misspelled.
    /// </summary>
    public string Unknown(string key, string? similarKey) =>
        $"{keyPrefix}{key}{FormatSource(key)} is not a setting. "
        + (similarKey is null ? "" : $"Did you mean {keyPrefix}{similarKey}? ")
        + "The configuration reference lists all settings.";

    private string FormatSource(string key) => getSource is null ? "" : $" ({getSource(key)})";
}
