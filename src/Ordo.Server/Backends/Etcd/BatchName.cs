using System.Globalization;
using Ordo.Primitives;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// The origin of a batch's first command. Its key begins with that, so the keys of a member sort as its commands do.
/// </summary>
/// <remarks>
/// The key ends with a hash of the value: whoever writes it once more changes neither its bytes nor its create
/// revision.
/// </remarks>
internal readonly record struct BatchName(MemberId Member, ulong Boot, ulong Number)
{
    public const string Log = "log/";

    /// <summary>Null when the key is none of a batch, or of one with other bytes.</summary>
    public static BatchName? Of(StoredKey batch) =>
        batch.Name.Split('/', '-') is ["log", var member, var boot, var number, var hash]
        && hash == HashOf(batch.Value)
        && byte.TryParse(member, NumberStyles.None, provider: null, out var id)
        && ulong.TryParse(boot, NumberStyles.AllowHexSpecifier, provider: null, out var life)
        && ulong.TryParse(number, NumberStyles.AllowHexSpecifier, provider: null, out var first)
            ? new BatchName(new MemberId(id), life, first)
            : null;

    public bool IsBehind(BatchName other) => (Boot, Number).CompareTo((other.Boot, other.Number)) > 0;

    public string KeyFor(ReadOnlyMemory<byte> value) => $"{this}-{HashOf(value)}";

    public override string ToString() => $"{Log}{Member.Value}/{Boot:x16}-{Number:x16}";

    private static string HashOf(ReadOnlyMemory<byte> value) => $"{Hash64.Of(value.Span):x16}";
}

/// <summary>The keys from one on, and before another, without the prefix of the cluster.</summary>
internal readonly record struct KeyRange(string From, string Before)
{
    /// <summary>A key; or all below one that ends with a stroke, behind which the zero sorts.</summary>
    public static KeyRange Of(string name) => name.EndsWith('/') ? new(name, $"{name[..^1]}0") : new(name, After(name));

    /// <summary>The first key that can follow one.</summary>
    public static string After(string name) => $"{name}\0";
}
