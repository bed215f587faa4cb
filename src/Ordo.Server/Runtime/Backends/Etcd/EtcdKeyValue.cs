using System.Buffers;
using System.Globalization;
using System.Text;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Replication.Wire;

namespace Ordo.Server.Backends.Etcd;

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

    public Handshake ValueAsHandshake =>
        HandshakeCodec.Read(ReadFramePayload()).Handshake ?? throw CreateInvalidValueException();

    /// <summary>Encodes a peer message as the value of a key.</summary>
    public static ReadOnlyMemory<byte> EncodeMessage(PeerMessage message)
    {
        var writer = new ByteWriter();
        PeerFrameCodec.Write(writer, message);
        return writer.WrittenMemory;
    }

    public T DecodeMessage<T>()
        where T : PeerMessage =>
        PeerMessageCodec.TryRead(ReadFramePayload()) as T ?? throw CreateInvalidValueException();

    public MemberInvariantException CreateInvalidValueException() =>
        new(
            $"The etcd key '{RelativeKey}' under the cluster's key prefix was not written by this version of Ordo. "
                + "Delete the key, or use a prefix that no other application writes to (etcd:prefix)."
        );

    private byte[] ReadFramePayload()
    {
        var bytes = new ReadOnlySequence<byte>(Value);
        return PeerFrameCodec.TryRead(ref bytes, out var payload) == FrameReadStatus.Complete
            ? payload.ToArray()
            : throw CreateInvalidValueException();
    }
}

/// <summary>The keys that a read returned, all at the same revision.</summary>
internal sealed record EtcdReadResult(long Revision, List<EtcdKeyValue> KeyValues)
{
    /// <summary>Whether a range has more keys than were returned.</summary>
    public bool IsTruncated { get; init; }

    /// <summary>The etcd revision at which the log starts. Batches created before it may have been deleted.</summary>
    public long LogStartRevision => this["floor"]?.ValueAsNumber ?? 0;

    public EtcdKeyValue? this[string name] => KeyValues.Find(key => key.RelativeKey == name);

    public IEnumerable<EtcdKeyValue> GetKeyValuesWithPrefix(string prefix) =>
        KeyValues.Where(key => key.RelativeKey.StartsWith(prefix, StringComparison.Ordinal));
}
