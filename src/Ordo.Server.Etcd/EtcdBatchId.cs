using System.Globalization;
using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Etcd;

/// <summary>
/// Identifies a batch of commands by its sender and its first command. Each member numbers its commands consecutively.
/// <paramref name="Incarnation"/> identifies the sender's process start, and increases with each restart.
/// </summary>
/// <remarks>
/// The etcd key of a batch begins with this ID, so a member's keys sort in the order of its commands. The key ends with
/// a hash of the value, so the same key always has the same value. Retrying a put is safe, because it changes neither
/// the value nor the key's create revision.
/// </remarks>
internal readonly record struct EtcdBatchId(MemberId Member, ulong Incarnation, ulong FirstCommandNumber)
{
    public const string LogKeyPrefix = "log/";

    /// <summary>
    /// The key that ends the log of a terminated cluster. It is ordered like a batch, and no later batch is applied.
    /// </summary>
    public const string LogEndKey = LogKeyPrefix + "end";

    /// <summary>The sender, with the generation that distinguishes it from a member that replaces it.</summary>
    public MemberId MemberWithGeneration => new(Member.Value, IncarnationRecord.GetGeneration(Incarnation));

    /// <summary>
    /// Parses the key of a batch. Returns null if the key is malformed or its hash does not match the value.
    /// </summary>
    public static EtcdBatchId? TryParse(EtcdKeyValue batch) =>
        batch.RelativeKey.Split('/', '-') is ["log", var memberText, var incarnationText, var numberText, _, var hash]
        && GetValueLength(batch.RelativeKey) == batch.Value.Length
        && hash == ComputeValueHash(batch.Value)
        && byte.TryParse(memberText, NumberStyles.None, provider: null, out var id)
        && ulong.TryParse(incarnationText, NumberStyles.AllowHexSpecifier, provider: null, out var incarnation)
        && ulong.TryParse(numberText, NumberStyles.AllowHexSpecifier, provider: null, out var first)
            ? new EtcdBatchId(new MemberId(id), incarnation, first)
            : null;

    /// <summary>Returns the length of a batch's value, as its key states it, or null if the key is malformed.</summary>
    public static int? GetValueLength(string key) =>
        key.Split('-') is [_, _, var text, _] && int.TryParse(text, NumberStyles.None, provider: null, out var length)
            ? length
            : null;

    public bool IsAfter(EtcdBatchId other) =>
        (Incarnation, FirstCommandNumber).CompareTo((other.Incarnation, other.FirstCommandNumber)) > 0;

    public string ToKey(ReadOnlyMemory<byte> value) => $"{this}-{value.Length}-{ComputeValueHash(value)}";

    public override string ToString() => $"{LogKeyPrefix}{Member.Value}/{Incarnation:x16}-{FirstCommandNumber:x16}";

    private static string ComputeValueHash(ReadOnlyMemory<byte> value) => $"{Hash64.Compute(value.Span):x16}";
}

/// <summary>
/// A range of keys, relative to the cluster's prefix. The start is inclusive and the end is exclusive.
/// </summary>
internal readonly record struct EtcdKeyRange(string Start, string End)
{
    /// <summary>
    /// Returns a range that contains only the given key. A name that ends with a slash, such as <c>log/</c>, selects
    /// all keys with that prefix.
    /// </summary>
    /// <remarks>The range of a prefix ends at '0', which is the character after '/'.</remarks>
    public static EtcdKeyRange ForKeyOrPrefix(string name) =>
        name.EndsWith('/') ? new(name, $"{name[..^1]}0") : new(name, GetSuccessorKey(name));

    /// <summary>Returns the smallest key that is greater than the given key.</summary>
    public static string GetSuccessorKey(string name) => $"{name}\0";
}
