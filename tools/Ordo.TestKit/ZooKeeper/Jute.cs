using System.Buffers;
using System.Buffers.Binary;
using System.Collections;
using System.Text;

namespace Ordo.TestKit.ZooKeeper;

/// <summary>Encodes values in Jute, ZooKeeper's serialization format.</summary>
public static class Jute
{
    /// <summary>Encodes the fields one after another. Null stands for a null string, buffer or vector.</summary>
    public static byte[] Encode(params ReadOnlySpan<object?> fields)
    {
        var output = new ArrayBufferWriter<byte>();
        foreach (var field in fields)
            Write(output, field);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Encodes the fields as one frame, with the length prefix.</summary>
    public static byte[] Frame(params ReadOnlySpan<object?> fields) => Encode(Encode(fields));

    internal static void WriteInt(ArrayBufferWriter<byte> output, int value)
    {
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(sizeof(int)), value);
        output.Advance(sizeof(int));
    }

    private static void Write(ArrayBufferWriter<byte> output, object? field)
    {
        switch (field)
        {
            case null:
                WriteInt(output, -1);
                break;
            case bool flag:
                output.Write([Convert.ToByte(flag)]);
                break;
            case int or Enum:
                WriteInt(output, (int)field);
                break;
            case long number:
                WriteInt(output, (int)(number >> 32));
                WriteInt(output, (int)number);
                break;
            case string text:
                Write(output, Encoding.UTF8.GetBytes(text));
                break;
            case byte[] buffer:
                WriteInt(output, buffer.Length);
                output.Write(buffer);
                break;
            case Acl entry:
                WriteInt(output, (int)entry.Perms);
                Write(output, entry.Scheme);
                Write(output, entry.Id);
                break;
            case ZkRequest multiOperation:
                output.Write(Encode(multiOperation.OpCode, false, -1));
                output.Write(multiOperation.Body.Span);
                break;
            case ICollection vector:
                WriteInt(output, vector.Count);
                foreach (var item in vector)
                    Write(output, item);
                break;
            default:
                throw new ArgumentException($"Jute cannot encode a {field.GetType()}.", nameof(field));
        }
    }
}

/// <summary>Decodes the fields of one frame.</summary>
internal ref struct JuteReader(ReadOnlySpan<byte> frame)
{
    private ReadOnlySpan<byte> _rest = frame;

    public delegate T ItemReader<out T>(ref JuteReader reader);

    public readonly int Remaining => _rest.Length;

    public bool ReadBool() => Read(1)[0] != 0;

    public int ReadInt() => BinaryPrimitives.ReadInt32BigEndian(Read(sizeof(int)));

    public long ReadLong() => BinaryPrimitives.ReadInt64BigEndian(Read(sizeof(long)));

    public byte[]? ReadBuffer()
    {
        var length = ReadInt();
        return length == -1 ? null : Read(length).ToArray();
    }

    public string? ReadString() => ReadBuffer() is { } bytes ? Encoding.UTF8.GetString(bytes) : null;

    public Stat ReadStat() =>
        new(
            Czxid: ReadLong(),
            Mzxid: ReadLong(),
            Ctime: ReadLong(),
            Mtime: ReadLong(),
            Version: ReadInt(),
            Cversion: ReadInt(),
            Aversion: ReadInt(),
            EphemeralOwner: ReadLong(),
            DataLength: ReadInt(),
            NumChildren: ReadInt(),
            Pzxid: ReadLong()
        );

    public T[] ReadVector<T>(ItemReader<T> readItem)
    {
        var items = new T[ReadInt()];
        for (var i = 0; i < items.Length; i++)
            items[i] = readItem(ref this);
        return items;
    }

    public readonly void EnsureEnd()
    {
        if (Remaining > 0)
            throw new InvalidDataException($"The frame has {Remaining} bytes after its last field.");
    }

    private ReadOnlySpan<byte> Read(int length)
    {
        if (length < 0 || length > Remaining)
            throw new InvalidDataException($"A field needs {length} bytes, but the frame has {Remaining} left.");
        var bytes = _rest[..length];
        _rest = _rest[length..];
        return bytes;
    }
}
