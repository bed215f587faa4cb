using System.Buffers.Binary;
using System.Text;

namespace Ordo.Server.ZooKeeper;

/// <summary>Reads the fields of a packet in Jute, the serialization format of ZooKeeper.</summary>
/// <remarks>
/// Numbers are big-endian. Buffers, strings and lists begin with a 32-bit length, which is -1 for null. The file
/// <c>zookeeper.jute</c> in ZooKeeper's source code defines the messages. Every method throws
/// <see cref="DisconnectException"/> if the packet is too short.
/// </remarks>
internal sealed class JuteReader(ReadOnlyMemory<byte> packet)
{
    private const int NullLength = -1;

    /// <summary>The estimated memory of a string or a buffer besides its content, and of a reference to it.</summary>
    private const int ObjectBytes = 48;

    public int Length { get; } = packet.Length;

    /// <summary>The estimated memory of the strings and buffers that have been read.</summary>
    public long ParsedBytes { get; private set; }

    /// <summary>The bytes that have not been read yet.</summary>
    public ReadOnlyMemory<byte> Remaining { get; private set; } = packet;

    public bool ReadBool() => ReadBytes(1)[0] != 0;

    public int ReadInt32() => BinaryPrimitives.ReadInt32BigEndian(ReadBytes(sizeof(int)));

    public long ReadInt64() => BinaryPrimitives.ReadInt64BigEndian(ReadBytes(sizeof(long)));

    public byte[]? ReadBuffer()
    {
        var buffer = ReadInt32() is not NullLength and var length ? ReadBytes(length).ToArray() : null;
        ParsedBytes += ObjectBytes + (buffer?.Length ?? 0);
        return buffer;
    }

    /// <summary>Reads a string. Null becomes the empty string, which some clients encode as null.</summary>
    public string ReadString()
    {
        var text = ReadInt32() is not NullLength and var length ? Encoding.UTF8.GetString(ReadBytes(length)) : "";
        ParsedBytes += ObjectBytes + (sizeof(char) * text.Length);
        return text;
    }

    /// <summary>Reads a list. Null becomes an empty list.</summary>
    public List<T> ReadList<T>(Func<JuteReader, T> readItem)
    {
        var items = new List<T>();
        for (var count = ReadInt32(); count > 0; count--)
        {
            items.Add(readItem(this));
        }

        return items;
    }

    /// <summary>
    /// Reads the header of the next operation in a multi. Returns its type, or null at the end of the list.
    /// </summary>
    public OpCode? ReadMultiHeader()
    {
        var type = (OpCode)ReadInt32();
        var isEnd = ReadBool();
        ReadInt32(); // Only replies use the error code.
        return isEnd ? null : type;
    }

    private ReadOnlySpan<byte> ReadBytes(int count)
    {
        if (count < 0 || count > Remaining.Length)
        {
            throw new DisconnectException("The packet is malformed.");
        }

        var bytes = Remaining.Span[..count];
        Remaining = Remaining[count..];
        return bytes;
    }
}
