using System;
using System.Buffers.Binary;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The sort key of a node. It consists of the node's depth, as two big-endian bytes, and its path in UTF-8.
/// </summary>
/// <remarks>
/// Sorting by depth first has two effects. The children of a node are adjacent, so a node needs no list of them. And a
/// snapshot contains every parent before its children.
/// </remarks>
internal static class TreeKey
{
    private const int DepthBytes = sizeof(ushort);

    /// <summary>Returns the size of a buffer that can hold the key of this path.</summary>
    public static int GetLength(ReadOnlySpan<char> path) => DepthBytes + Encoding.UTF8.GetByteCount(path);

    /// <summary>Fills a buffer of <see cref="GetLength"/> bytes with the key of a path.</summary>
    public static void Write(ReadOnlySpan<char> path, Span<byte> key) => Write(GetDepth(path), path, key);

    /// <summary>Returns how the keys of a node's descendants begin.</summary>
    /// <param name="levelsBelow">1 for the children, 2 for their children, and so on.</param>
    public static byte[] GetDescendantPrefix(string path, int levelsBelow)
    {
        var pathWithSlash = path == TreePath.Root ? path : path + '/';
        var prefix = new byte[GetLength(pathWithSlash)];
        Write(GetDepth(path) + levelsBelow, pathWithSlash, prefix);
        return prefix;
    }

    /// <summary>Writes how every record of the tree begins: the kind, the length of the key, and the key.</summary>
    public static void WriteRecordHeader(ByteWriter writer, byte kind, string path) =>
        Write(path, SortedRecords.WriteHeader(writer, kind, GetLength(path)));

    /// <summary>Returns the part of a valid record that follows its header.</summary>
    public static ReadOnlyMemory<byte> SkipRecordHeader(byte[] record) =>
        record.AsMemory(1 + sizeof(ushort) + SortedRecords.GetKey(record).Length);

    /// <summary>
    /// Reads the rest of a record's header after the kind, and returns the path. The bytes may be invalid.
    /// </summary>
    public static string ReadPath(ref ByteReader reader)
    {
        var key = SortedRecords.ReadKey(ref reader);
        return key.Length < DepthBytes ? "" : Encoding.UTF8.GetString(key[DepthBytes..]);
    }

    private static int GetDepth(ReadOnlySpan<char> path) => path is TreePath.Root ? 0 : path.Count('/');

    private static void Write(int depth, ReadOnlySpan<char> path, Span<byte> key)
    {
        BinaryPrimitives.WriteUInt16BigEndian(key, (ushort)depth);
        Encoding.UTF8.GetBytes(path, key[DepthBytes..]);
    }
}
