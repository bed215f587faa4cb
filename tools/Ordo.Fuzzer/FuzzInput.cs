using System.Buffers.Binary;
using System.Text;
using Ordo.Primitives;

namespace Ordo.Fuzzer;

/// <summary>Builds, splits and repairs inputs.</summary>
internal static class FuzzInput
{
    /// <summary>Ends each part. Unlike a length prefix, it stays valid when the fuzzer inserts bytes.</summary>
    private static ReadOnlySpan<byte> Terminator => "\n#\n"u8;

    /// <summary>Returns the parts that are not empty. A part is a packet, a record or a file.</summary>
    public static List<byte[]> Split(byte[] input)
    {
        List<byte[]> parts = [];
        foreach (var range in MemoryExtensions.Split(input, Terminator))
        {
            parts.Add(input[range]);
        }

        return parts.FindAll(part => part.Length > 0);
    }

    public static byte[] Join(params IEnumerable<byte[]> parts) =>
        [.. parts.SelectMany(part => (byte[])[.. part, .. Terminator])];

    /// <summary>Returns the inputs in which one byte is changed, or one part is missing or repeated.</summary>
    /// <remarks>AFL++ stacks many mutations, so it takes long to try these for an input with many records.</remarks>
    public static IEnumerable<byte[]> GetNeighbors(byte[] input)
    {
        var parts = Split(input);
        foreach (var (index, part) in parts.Index())
        {
            yield return Join([.. parts[..index], .. parts[(index + 1)..]]);
            yield return Join([.. parts[..index], part, .. parts[index..]]);
        }

        foreach (var (index, original) in input.Index())
        {
            byte[] values = [0, 0x7F, 0xFF, (byte)(original + 1), (byte)(original - 1)];
            foreach (var value in values.Except([original]))
            {
                yield return [.. input[..index], value, .. input[(index + 1)..]];
            }
        }
    }

    public static byte[] Write(Action<ByteWriter> write)
    {
        var writer = new ByteWriter();
        write(writer);
        return writer.ToArray();
    }

    public static IEnumerable<byte[]> FromTexts(params IEnumerable<string> texts) =>
        texts.Select(Encoding.UTF8.GetBytes);

    /// <summary>
    /// Returns whether to repair the checksum at the start of the bytes. A checksum of 0 is left alone, which lets the
    /// fuzzer reach the code that handles damage.
    /// </summary>
    public static bool ShouldRepair(ReadOnlySpan<byte> field) => BinaryPrimitives.ReadUInt32LittleEndian(field) != 0;

    /// <summary>Writes a checksum at the start of the bytes if <see cref="ShouldRepair"/> allows it.</summary>
    public static void RepairChecksum(Span<byte> field, uint checksum)
    {
        if (ShouldRepair(field))
        {
            BinaryPrimitives.WriteUInt32LittleEndian(field, checksum);
        }
    }
}
