using System.Buffers;
using System.Globalization;
using System.Text;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Replication.Wire;

namespace Ordo.Server.Backends.Etcd;

/// <summary>A key as etcd holds it, with the revisions of its first put and of its newest one.</summary>
/// <remarks>Whoever asks for a value of another kind than it has gets <see cref="Foreign"/> thrown.</remarks>
internal sealed record StoredKey(string Name, long Created, long Changed, ReadOnlyMemory<byte> Value, long Lease = 0)
{
    public string Text => Encoding.UTF8.GetString(Value.Span);

    public long Number =>
        long.TryParse(Value.Span, NumberStyles.None, provider: null, out var number) ? number : throw Foreign();

    public Hello Greeting => HelloCodec.Read(Payload()).Hello ?? throw Foreign();

    /// <summary>A message as the value of a key.</summary>
    public static ReadOnlyMemory<byte> ValueOf(PeerMessage message)
    {
        var writer = new ByteWriter();
        FrameCodec.Write(writer, message);
        return writer.WrittenMemory;
    }

    public T Message<T>()
        where T : PeerMessage => MessageCodec.TryRead(Payload()) as T ?? throw Foreign();

    public MemberInvariantException Foreign() =>
        new(
            $"The key '{Name}' below the prefix in etcd was not written by this version of Ordo. Give the cluster a prefix below which nobody else writes (etcd:prefix), or have the key removed."
        );

    private byte[] Payload()
    {
        var bytes = new ReadOnlySequence<byte>(Value);
        return FrameCodec.TryRead(ref bytes, out var payload) == FrameRead.Frame ? payload.ToArray() : throw Foreign();
    }
}

/// <summary>Some keys as they were at one revision.</summary>
internal sealed record KeysRead(long Revision, List<StoredKey> Keys)
{
    /// <summary>The create revision before which the log is gone.</summary>
    public long Floor => this["floor"]?.Number ?? 0;

    public StoredKey? this[string name] => Keys.Find(key => key.Name == name);

    public IEnumerable<StoredKey> Below(string folder) =>
        Keys.Where(key => key.Name.StartsWith(folder, StringComparison.Ordinal));
}
