using System.ComponentModel.DataAnnotations;
using Ordo.Shared;

namespace Ordo.Server.Options;

/// <summary>Limits a <see cref="TimeSpan"/>. The limits are written like settings, such as <c>30s</c>.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class DurationAttribute(string minimum, string maximum)
    : ValidationAttribute($"{minimum} to {maximum} (a number with a unit)")
{
    public override bool IsValid(object? value) =>
        value is TimeSpan duration
        && duration >= DurationParser.ParseSetting(minimum)
        && duration <= DurationParser.ParseSetting(maximum);
}

[AttributeUsage(AttributeTargets.Property)]
internal sealed class MultipleOfAttribute(int factor) : ValidationAttribute($"a multiple of {factor}")
{
    public override bool IsValid(object? value) => value is int number && number % factor == 0;
}

/// <summary>The base class of attributes that check the text form of a value.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal abstract class TextRuleAttribute(string allowedValues, Predicate<string> isValid)
    : ValidationAttribute(allowedValues)
{
    public override bool IsValid(object? value) => isValid($"{value}");
}

internal sealed class OneOfAttribute(params string[] choices)
    : TextRuleAttribute(string.Join(", ", choices), text => choices.Contains(text, StringComparer.OrdinalIgnoreCase));

/// <summary>The base class of attributes that check each entry of a list.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal abstract class ListRuleAttribute(string allowedEntries, Func<string, bool> isValid)
    : ValidationAttribute($"a list of {allowedEntries}")
{
    public override bool IsValid(object? value) => value is IEnumerable<string> entries && entries.All(isValid);
}

internal sealed class HostListAttribute()
    : ListRuleAttribute("host names without a port, *.domain or *", BrowserPolicy.IsValidHostEntry);

internal sealed class OriginListAttribute()
    : ListRuleAttribute(
        "origins such as https://app.example.com (no path, no default port) or *",
        BrowserPolicy.IsValidOriginEntry
    );

internal sealed class FourLetterCommandListAttribute()
    : ListRuleAttribute($"{string.Join(", ", Names)} or *", name => name == "*" || Names.Contains(name))
{
    /// <summary>The monitoring commands that the ZooKeeper front end answers.</summary>
    public static IReadOnlyList<string> Names { get; } =
    [
        "conf",
        "cons",
        "crst",
        "dirs",
        "dump",
        "envi",
        "isro",
        "mntr",
        "ruok",
        "srst",
        "srvr",
        "stat",
        "wchc",
        "wchp",
        "wchs",
    ];
}

internal sealed class OptionalTokenAttribute()
    : TextRuleAttribute("a token of 20 characters or more, or sha256: and its hash", text =>
        text.Length == 0 || AdminTokenSetting.IsValid(text)
    );

internal sealed class OptionalHttpUrlAttribute()
    : TextRuleAttribute("a URL with http or https", text =>
        text.Length == 0 || (Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https")
    );

internal sealed class OptionalUserAndPasswordAttribute()
    : TextRuleAttribute("name:password", text => text.Length == 0 || text.IndexOf(':', StringComparison.Ordinal) > 0);

internal sealed class EtcdServerListAttribute() : ListRuleAttribute("host:port", EtcdOptions.IsValidServer);

/// <summary>
/// Rejects an etcd prefix that contains a reserved segment such as <c>/log/</c>. For example, a cluster with the prefix
/// <c>a/</c> would treat all keys of a cluster with the prefix <c>a/log/</c> as its own log. Other nested prefixes are
/// harmless.
/// </summary>
internal sealed class EtcdKeyPrefixAttribute()
    : TextRuleAttribute($"a string that ends with /, without {string.Join(", ", KeyRanges)}", text =>
        text.EndsWith('/') && !KeyRanges.Any(range => text.Contains(range, StringComparison.Ordinal))
    )
{
    private static readonly string[] KeyRanges = ["/covered/", "/log/"];
}
