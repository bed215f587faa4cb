using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.Configuration;

namespace Ordo.Server.Options;

/// <summary>A property with a <see cref="SettingAttribute"/>, together with its validation attributes.</summary>
/// <typeparam name="TRoot">The type that has the property, either itself or in a nested object.</typeparam>
internal sealed class Setting<TRoot>
{
    private readonly Func<TRoot, object> _getOwner;
    private readonly ValidationAttribute[] _rules;
    private readonly bool _isSecret;

    private Setting(PropertyInfo property, Func<TRoot, object> getOwner)
    {
        var declaration = property.GetCustomAttribute<SettingAttribute>()!;
        Property = property;
        _getOwner = getOwner;
        _rules = [.. property.GetCustomAttributes<ValidationAttribute>()];
        _isSecret = declaration.IsSecret;
        Key = declaration.Key;
        Scope = declaration.Scope;
        AllowedValues =
            property.PropertyType == typeof(bool)
                ? "true, false"
                : string.Join(", ", _rules.Select(rule => rule.FormatErrorMessage(Key)));
    }

    public PropertyInfo Property { get; }

    public string Key { get; }

    public SettingScope Scope { get; }

    public bool IsList => Property.PropertyType == typeof(IReadOnlyList<string>);

    /// <summary>
    /// A description of the allowed values for error messages. Empty if the setting accepts any string.
    /// </summary>
    public string AllowedValues { get; }

    /// <summary>
    /// Returns one setting for each property of <typeparamref name="TOwner"/> that has a
    /// <see cref="SettingAttribute"/>.
    /// </summary>
    public static IEnumerable<Setting<TRoot>> DeclaredBy<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.AllProperties)] TOwner
    >(Func<TRoot, TOwner> getOwner)
        where TOwner : class =>
        typeof(TOwner)
            .GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(property => property.IsDefined(typeof(SettingAttribute)))
            .Select(property => new Setting<TRoot>(property, getOwner));

    public bool Accepts(object? value) => _rules.All(rule => rule.IsValid(value));

    public bool IsValidIn(TRoot root) => Accepts(Property.GetValue(_getOwner(root)));

    /// <summary>Returns the configured value as text, or null if the setting is not configured.</summary>
    /// <remarks>
    /// .NET merges the arrays of several sources by index. A single value therefore takes precedence over an array,
    /// so that the environment or the command line can replace a whole list.
    /// </remarks>
    public string? ReadText(IConfiguration configuration)
    {
        var section = configuration.GetSection(Key);
        return IsList && section.Value is null && section.Exists()
            ? SettingText.FormatList(section.GetChildren().Select(entry => entry.Value))
            : section.Value;
    }

    /// <summary>Converts a configured value and stores it in the property.</summary>
    /// <returns>False if the value cannot be converted or is not allowed.</returns>
    public bool TryBind(string text, TRoot root)
    {
        if (Parse(text) is not { } value)
        {
            return false;
        }

        Property.SetValue(_getOwner(root), value);
        return Accepts(value);
    }

    /// <summary>Returns the current value in the syntax of the configuration. A secret is masked.</summary>
    public string Format(TRoot root) =>
        Property.GetValue(_getOwner(root)) switch
        {
            bool flag => flag ? "true" : "false",
            TimeSpan duration => SettingText.FormatDuration(duration),
            IEnumerable<string> entries => SettingText.FormatList(entries),
            var value => Mask($"{value}"),
        };

    public string Mask(string value) => _isSecret && value.Length > 0 ? "(set, and not shown)" : value;

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Settings have only built-in type converters.")]
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "Settings have only built-in type converters.")]
    private object? Parse(string text)
    {
        if (IsList)
        {
            return SettingText.ParseList(text);
        }

        if (Property.PropertyType == typeof(TimeSpan))
        {
            return DurationParser.ParseSetting(text);
        }

        try
        {
            return TypeDescriptor.GetConverter(Property.PropertyType).ConvertFromInvariantString(text);
        }
        catch (Exception failure) when (failure is ArgumentException or FormatException)
        {
            return null; // The caller reports the error, because this exception does not list the allowed values.
        }
    }
}
