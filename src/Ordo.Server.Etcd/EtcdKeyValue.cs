using System.Globalization;
using System.Text;
using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Etcd;

/// <summary>An etcd key and its value, with the revisions of its first and its latest put.</summary>
/// <remarks>The typed accessors throw a <see cref="MemberInvariantException"/> if the value is malformed.</remarks>
internal sealed record EtcdKeyValue(
    string RelativeKey,
    long CreateRevision,
    long ModRevision,
    ReadOnlyMemory<byte> Value,
    long LeaseId = 0
)
{
    public string ValueAsText => Encoding.UTF8.GetString(Value.Span);

    public long ValueAsNumber =>
        long.TryParse(Value.Span, NumberStyles.None, provider: null, out var number)
            ? number
            : throw CreateInvalidValueException();

    public MemberInvariantException CreateInvalidValueException() =>
        new(
            $"The etcd key '{RelativeKey}' under the cluster's key prefix was not written by this version of Ordo. "
                + "Delete the key, or use a prefix that no other application writes to (etcd:prefix)."
        );
}

/// <summary>The keys that a read returned, all at the same revision.</summary>
internal sealed record EtcdReadResult(long Revision, List<EtcdKeyValue> KeyValues)
{
    /// <summary>Whether a range has more keys than were returned.</summary>
    public bool IsTruncated { get; init; }

    /// <summary>The etcd revision at which the log starts. Batches created before it may have been deleted.</summary>
    public long LogStartRevision => this["floor"]?.ValueAsNumber ?? 0;

    public EtcdKeyValue? this[string name] => KeyValues.Find(key => key.RelativeKey == name);

    /// <summary>
    /// Returns the key that holds a member's <see cref="GetCoveredRevision"/>. The key includes the generation, so
    /// that the snapshot in a replaced data directory does not count.
    /// </summary>
    public static string GetCoveredKey(MemberId member) => $"covered/{member.Value}-{member.Generation}";

    /// <summary>Returns a revision that a member's snapshot includes, or null if it has never started.</summary>
    public long? GetCoveredRevision(MemberId member) => this[GetCoveredKey(member)]?.ValueAsNumber;

    /// <summary>Returns the members that could restart from their own snapshots and the log in etcd.</summary>
    public EtcdInput.StateHoldersFound FindStateHolders(ClusterConfiguration configuration)
    {
        var holders = configuration.Membership.AllMembers.Where(id => GetCoveredRevision(id) >= LogStartRevision);
        return new EtcdInput.StateHoldersFound(configuration.Version, [.. holders]);
    }

    public IEnumerable<EtcdKeyValue> GetKeyValuesWithPrefix(string prefix) =>
        KeyValues.Where(key => key.RelativeKey.StartsWith(prefix, StringComparison.Ordinal));
}
