using System.Globalization;
using Ordo.Machine;

namespace Ordo.Carriers.Etcd;

/// <summary>The key of a batch: the origin of its first command. So the keys of a member sort as its commands do.</summary>
internal readonly record struct BatchName(MemberId Member, ulong Boot, ulong Number)
{
    public const string Log = "log/";

    public static BatchName? TryParse(string key) =>
        key.Split('/', '-') is ["log", var member, var boot, var number]
        && byte.TryParse(member, NumberStyles.None, provider: null, out var id)
        && ulong.TryParse(boot, NumberStyles.AllowHexSpecifier, provider: null, out var life)
        && ulong.TryParse(number, NumberStyles.AllowHexSpecifier, provider: null, out var first)
            ? new BatchName(new MemberId(id), life, first)
            : null;

    public bool IsBehind(BatchName other) => (Boot, Number).CompareTo((other.Boot, other.Number)) > 0;

    public override string ToString() => $"{Log}{Member.Value}/{Boot:x16}-{Number:x16}";
}

/// <summary>The keys from one on, and before another, without the prefix of the cluster.</summary>
internal readonly record struct KeyRange(string From, string Before)
{
    /// <summary>A key; or all below one that ends with a stroke, behind which the zero sorts.</summary>
    public static KeyRange Of(string name) => name.EndsWith('/') ? new(name, $"{name[..^1]}0") : new(name, After(name));

    /// <summary>The first key that can follow one.</summary>
    public static string After(string name) => $"{name}\0";
}
