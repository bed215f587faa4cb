using System.Buffers.Binary;
using System.Text;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>Writes the fields of a packet in the format that <see cref="JuteReader"/> describes.</summary>
internal sealed class JuteWriter
{
    /// <summary>A buffer up to this size is kept for the next packet, and is not counted against a share.</summary>
    public const int MaxIdleBytes = 4096;

    /// <summary>The capacity for the small fields that follow a large one, such as a stat.</summary>
    private const int SpareBytes = 256;

    private byte[] _buffer = [];

    public long Length { get; private set; }

    /// <summary>Beyond this length, the fields of the current packet are only measured.</summary>
    public long MaxStoredBytes { get; set; } = Array.MaxLength;

    public bool IsTruncated => Length > MaxStoredBytes;

    public int Capacity => _buffer.Length;

    public ReadOnlyMemory<byte> Written => _buffer.AsMemory(0, (int)Length);

    /// <summary>Starts a new packet. A large buffer is released, so that idle connections stay small.</summary>
    public void Clear()
    {
        if (Capacity > MaxIdleBytes)
        {
            _buffer = [];
        }

        Length = 0;
        MaxStoredBytes = Array.MaxLength;
    }

    public void WriteBool(bool value) => Append(1).Fill(value ? (byte)1 : (byte)0);

    public void WriteInt32(int value) => BinaryPrimitives.TryWriteInt32BigEndian(Append(sizeof(int)), value);

    public void WriteInt64(long value) => BinaryPrimitives.TryWriteInt64BigEndian(Append(sizeof(long)), value);

    public void WriteNull() => WriteInt32(-1);

    public void WriteBuffer(ReadOnlySpan<byte> bytes)
    {
        WriteInt32(bytes.Length);
        bytes.TryCopyTo(Append(bytes.Length));
    }

    public void WriteString(string text)
    {
        var length = Encoding.UTF8.GetByteCount(text);
        WriteInt32(length);
        Encoding.UTF8.TryGetBytes(text, Append(length), out _);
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

    /// <summary>Returns the space for the next field. It is empty if the packet is truncated.</summary>
    private Span<byte> Append(int count)
    {
        Length += count;
        if (IsTruncated)
        {
            return [];
        }

        if (Length > Capacity)
        {
            var wanted = Math.Max(2L * Capacity, Length + SpareBytes);
            Array.Resize(ref _buffer, (int)Math.Min(wanted, MaxStoredBytes));
        }

        return _buffer.AsSpan((int)Length - count, count);
    }

    private void WriteMultiHeader(OpCode type, bool isEnd, int error)
    {
        WriteInt32((int)type);
        WriteBool(isEnd);
        WriteInt32(error);
    }
}
