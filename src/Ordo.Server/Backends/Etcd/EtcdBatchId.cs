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
internal readonly record struct EtcdBatchId(MemberId Member, ulong Incarnation, ulong FirstCommandNumber)
{
    public const string LogKeyPrefix = "log/";

    /// <summary>Null when the key is none of a batch, or of one with other bytes.</summary>
    public static EtcdBatchId? TryParse(EtcdKeyValue batch) =>
        batch.RelativeKey.Split('/', '-') is ["log", var memberText, var incarnationText, var numberText, var hash]
        && hash == ComputeValueHash(batch.Value)
        && byte.TryParse(memberText, NumberStyles.None, provider: null, out var id)
        && ulong.TryParse(incarnationText, NumberStyles.AllowHexSpecifier, provider: null, out var incarnation)
        && ulong.TryParse(numberText, NumberStyles.AllowHexSpecifier, provider: null, out var first)
            ? new EtcdBatchId(new MemberId(id), incarnation, first)
            : null;

    public bool IsAfter(EtcdBatchId other) =>
        (Incarnation, FirstCommandNumber).CompareTo((other.Incarnation, other.FirstCommandNumber)) > 0;

    public string ToKey(ReadOnlyMemory<byte> value) => $"{this}-{ComputeValueHash(value)}";

    public override string ToString() => $"{LogKeyPrefix}{Member.Value}/{Incarnation:x16}-{FirstCommandNumber:x16}";

    private static string ComputeValueHash(ReadOnlyMemory<byte> value) => $"{Hash64.Compute(value.Span):x16}";
}

/// <summary>The keys from one on, and before another, without the prefix of the cluster.</summary>
internal readonly record struct EtcdKeyRange(string Start, string End)
{
    /// <summary>A key; or all below one that ends with a stroke, behind which the zero sorts.</summary>
    public static EtcdKeyRange ForKeyOrPrefix(string name) =>
        name.EndsWith('/') ? new(name, $"{name[..^1]}0") : new(name, GetSuccessorKey(name));

    /// <summary>The first key that can follow one.</summary>
    public static string GetSuccessorKey(string name) => $"{name}\0";
}
