using System.Buffers.Binary;
using System.Text;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>Writes the fields of a packet in the format that <see cref="JuteReader"/> describes.</summary>
internal sealed class JuteWriter
{
    private ByteWriter _bytes = new();

    public int Length => _bytes.Length;

    public ReadOnlySpan<byte> WrittenSpan => _bytes.WrittenSpan;

    /// <summary>Starts a new packet. A large buffer is released, so that idle connections stay small.</summary>
    public void Clear()
    {
        if (Length > RequestMemoryLimiter.MaxBytesWithoutReservation)
        {
            _bytes = new ByteWriter();
        }

        _bytes.Clear();
    }

    public void WriteBool(bool value) => _bytes.WriteBool(value);

    public void WriteInt32(int value) => BinaryPrimitives.WriteInt32BigEndian(_bytes.AppendSpan(sizeof(int)), value);

    public void WriteInt64(long value) => BinaryPrimitives.WriteInt64BigEndian(_bytes.AppendSpan(sizeof(long)), value);

    public void WriteNull() => WriteInt32(-1);

    public void WriteBuffer(ReadOnlySpan<byte> bytes)
    {
        WriteInt32(bytes.Length);
        _bytes.WriteBytes(bytes);
    }

    public void WriteString(string text)
    {
        var length = Encoding.UTF8.GetByteCount(text);
        WriteInt32(length);
        Encoding.UTF8.GetBytes(text, _bytes.AppendSpan(length));
    }

    public void WriteStat(in NodeStat stat)
    {
        WriteInt64((long)stat.CreatedPosition);
        WriteInt64((long)stat.ModifiedPosition);
        WriteInt64(stat.CreatedAtMs);
        WriteInt64(stat.ModifiedAtMs);
        WriteInt32(stat.Version);
        WriteInt32(stat.ChildrenVersion);
        WriteInt32(stat.AclVersion);
        WriteInt64((long)stat.LeaseId);
        WriteInt32(stat.DataLength);
        WriteInt32(stat.ChildCount);
        WriteInt64((long)stat.ChildrenChangedPosition);
    }

    /// <summary>Writes the header that precedes the result of a successful operation in a multi.</summary>
    public void WriteMultiSuccess(OpCode type) => WriteMultiHeader(type, isEnd: false, (int)ZooKeeperError.Ok);

    /// <summary>Writes the whole result of an operation in a multi that had no effect.</summary>
    public void WriteMultiError(ZooKeeperError error)
    {
        WriteMultiHeader(OpCode.Error, isEnd: false, (int)error);
        WriteInt32((int)error);
    }

    public void WriteMultiEnd() => WriteMultiHeader(OpCode.Error, isEnd: true, error: -1);

    private void WriteMultiHeader(OpCode type, bool isEnd, int error)
    {
        WriteInt32((int)type);
        WriteBool(isEnd);
        WriteInt32(error);
    }
}
