namespace Ordo.Server.Options;

/// <summary>Declares a property as a setting that users can put in the configuration.</summary>
/// <remarks>
/// The property is the only declaration of the setting. Its initializer is the default, its validation attributes are
/// the limits, and its documentation comment is the description. The error message of a validation attribute must name
/// the allowed values, because it is shown after "allowed:".
/// </remarks>
/// <param name="key">The configuration key, with <c>:</c> between its parts.</param>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class SettingAttribute(string key) : Attribute
{
    public string Key { get; } = key;

    /// <summary>Which kinds of member accept the setting.</summary>
    public SettingScope Scope { get; init; } = SettingScope.All;

    /// <summary>Whether the value must be kept out of error messages and the printed configuration.</summary>
    public bool IsSecret { get; init; }
}

/// <summary>The ways to run a member. Each accepts a slightly different set of settings.</summary>
[Flags]
internal enum SettingScope
{
    /// <summary>A member that is run by <c>ordo serve</c> or <c>ordo up</c>.</summary>
    Standalone = 1,

    /// <summary>A member that is embedded in an application.</summary>
    Embedded = 2,

    All = Standalone | Embedded,
}
