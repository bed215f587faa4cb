using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using Microsoft.Extensions.Configuration;

namespace Ordo.Server.Options;

/// <summary>A property with a <see cref="SettingAttribute"/>, together with its validation attributes.</summary>
/// <typeparam name="TRoot">The type that has the property, either itself or in a nested object.</typeparam>
internal sealed class Setting<TRoot>
{
    private readonly PropertyInfo _property;
    private readonly Func<TRoot, object> _getOwner;
    private readonly ValidationAttribute[] _rules;
    private readonly bool _isSecret;
    private readonly bool _isMilliseconds;

    private Setting(PropertyInfo property, Func<TRoot, object> getOwner)
    {
        var declaration = property.GetCustomAttribute<SettingAttribute>()!;
        _property = property;
        _getOwner = getOwner;
        _rules = [.. property.GetCustomAttributes<ValidationAttribute>()];
        _isSecret = declaration.IsSecret;
        _isMilliseconds = _rules.Any(rule => rule is MillisecondsAttribute);
        Key = declaration.Key;
        Scope = declaration.Scope;
        AllowedValues =
            property.PropertyType == typeof(bool)
                ? "true, false"
                : string.Join(", ", _rules.Select(rule => rule.FormatErrorMessage(Key)));
    }

    public string Key { get; }

    public SettingScope Scope { get; }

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

    public bool IsValidIn(TRoot root) => Accepts(_property.GetValue(_getOwner(root)));

    /// <summary>Converts the configured value, which must be present, and stores it in the property.</summary>
    /// <returns>False if the value cannot be converted or is not allowed.</returns>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Settings have only built-in type converters.")]
    public bool TryBind(IConfiguration configuration, TRoot root)
    {
        object? value;
        try
        {
            value = _isMilliseconds
                ? TimeSpan.FromMilliseconds(configuration.GetValue<int>(Key))
                : configuration.GetValue(_property.PropertyType, Key);
        }
        catch (InvalidOperationException)
        {
            return false; // The caller reports the error, because this exception does not list the allowed values.
        }

        _property.SetValue(_getOwner(root), value);
        return Accepts(value);
    }

    /// <summary>Returns the current value in the syntax of the configuration. A secret is masked.</summary>
    public string Format(TRoot root) =>
        _property.GetValue(_getOwner(root)) switch
        {
            bool flag => flag ? "true" : "false",
            TimeSpan time when _isMilliseconds => time.TotalMilliseconds.ToString(CultureInfo.InvariantCulture),
            var value => Mask($"{value}"),
        };

    public string Mask(string value) => _isSecret && value.Length > 0 ? "(set, and not shown)" : value;
}
