using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>An immutable set of encoded records, sorted by the keys in their headers.</summary>
/// <remarks>
/// <para>
/// This is a B+ tree, and each instance is one page of it. A change copies the pages from the root to one leaf, and
/// shares all others with the previous version (Driscoll et al., "Making Data Structures Persistent", 1989). A record
/// costs about 12 bytes here, and would cost 48 in the binary tree of the framework's immutable sorted set.
/// </para>
/// <para>
/// Removal drops empty pages but never merges pages. The height stays logarithmic in the number of insertions (Sen and
/// Tarjan, "Deletion Without Rebalancing in Multiway Search Trees", 2009).
/// </para>
/// </remarks>
internal abstract class SortedRecords
{
    /// <summary>The most records in a leaf, and the most children of a branch.</summary>
    private const int MaxWidth = 32;

    /// <summary>The smallest record in this page or below it. It is unused if the page is empty.</summary>
    private readonly byte[] _first;

    private SortedRecords(byte[] first) => _first = first;

    public static SortedRecords Empty { get; } = new Leaf([]);

    protected abstract int Width { get; }

    /// <summary>Builds a set from the leaves upward. The keys must be distinct and in ascending order.</summary>
    public static SortedRecords FromSorted(IEnumerable<byte[]> records)
    {
        SortedRecords[] pages = [.. records.Chunk(MaxWidth).Select(chunk => new Leaf(chunk))];
        while (pages.Length > 1)
        {
            pages = [.. pages.Chunk(MaxWidth).Select(chunk => new Branch(chunk))];
        }

        return pages is [var root] ? root : Empty;
    }

    /// <summary>
    /// Writes how every record begins: its kind and the length of its key. Returns the space for the key.
    /// </summary>
    public static Span<byte> WriteHeader(ByteWriter writer, byte kind, int keyLength)
    {
        writer.WriteByte(kind);
        BinaryPrimitives.WriteUInt16LittleEndian(writer.AppendSpan(sizeof(ushort)), (ushort)keyLength);
        return writer.AppendSpan(keyLength);
    }

    /// <summary>Reads the rest of a header after the kind, and returns the key. The bytes may be invalid.</summary>
    public static ReadOnlySpan<byte> ReadKey(scoped ref ByteReader reader)
    {
        BinaryPrimitives.TryReadUInt16LittleEndian(reader.ReadBytes(sizeof(ushort)), out var length);
        return reader.ReadBytes(length);
    }

    /// <summary>Returns the key of a valid record.</summary>
    public static ReadOnlySpan<byte> GetKey(byte[] record) =>
        record.AsSpan(1 + sizeof(ushort), BinaryPrimitives.ReadUInt16LittleEndian(record.AsSpan(1)));

    /// <summary>Returns the record with this key, or null.</summary>
    public abstract byte[]? Find(ReadOnlySpan<byte> key);

    /// <summary>Returns the records whose keys are equal to or greater than this one, in ascending order.</summary>
    public abstract IEnumerable<byte[]> EnumerateFrom(byte[] key);

    /// <summary>
    /// Returns all records in ascending order. It reads no keys, so it also works on corrupt records.
    /// </summary>
    public abstract IEnumerable<byte[]> EnumerateAll();

    /// <summary>Returns the records whose keys are equal to or less than this one, in descending order.</summary>
    public abstract IEnumerable<byte[]> EnumerateDescendingFrom(byte[] key);

    /// <summary>Returns a set that contains the record. The record must not be modified afterward.</summary>
    /// <param name="replaced">The record that had the same key, or null.</param>
    public SortedRecords With(byte[] record, out byte[]? replaced)
    {
        var root = Insert(record, out replaced);
        return root.Width > MaxWidth ? new Branch(root.SplitInHalf()) : root;
    }

    /// <summary>Returns a set without a record for this key.</summary>
    /// <param name="removed">The record that had the key, or null.</param>
    public SortedRecords Without(ReadOnlySpan<byte> key, out byte[]? removed) => Shorten(Remove(key, out removed));

    /// <summary>Returns a set without the records whose keys are less than this one. It does not visit them.</summary>
    public SortedRecords WithoutKeysBefore(ReadOnlySpan<byte> key) => Shorten(RemoveBefore(key));

    private static SortedRecords Shorten(SortedRecords root)
    {
        while (root is Branch { Children: [var onlyChild] })
        {
            root = onlyChild;
        }

        return root;
    }

    /// <summary>Returns a copy of this page with the record. The caller splits the copy if it is too wide.</summary>
    protected abstract SortedRecords Insert(byte[] record, out byte[]? replaced);

    /// <summary>Returns this page without the key. The caller drops the page if it is empty.</summary>
    protected abstract SortedRecords Remove(ReadOnlySpan<byte> key, out byte[]? removed);

    /// <summary>Returns this page without the smaller keys. The caller drops the page if it is empty.</summary>
    protected abstract SortedRecords RemoveBefore(ReadOnlySpan<byte> key);

    protected abstract SortedRecords[] SplitInHalf();

    private sealed class Leaf(byte[][] records) : SortedRecords(records is [var first, ..] ? first : [])
    {
        protected override int Width => records.Length;

        public override byte[]? Find(ReadOnlySpan<byte> key) => Search(key, out var index) ? records[index] : null;

        public override IEnumerable<byte[]> EnumerateFrom(byte[] key)
        {
            Search(key, out var index);
            return new ArraySegment<byte[]>(records, index, Width - index);
        }

        public override IEnumerable<byte[]> EnumerateAll() => records;

        public override IEnumerable<byte[]> EnumerateDescendingFrom(byte[] key) =>
            records.Take(Search(key, out var index) ? index + 1 : index).Reverse();

        protected override SortedRecords Insert(byte[] record, out byte[]? replaced)
        {
            var exists = Search(GetKey(record), out var index);
            replaced = exists ? records[index] : null;
            return new Leaf([.. records.AsSpan(0, index), record, .. records.AsSpan(exists ? index + 1 : index)]);
        }

        protected override SortedRecords Remove(ReadOnlySpan<byte> key, out byte[]? removed)
        {
            removed = Search(key, out var index) ? records[index] : null;
            return removed is null ? this : new Leaf([.. records.AsSpan(0, index), .. records.AsSpan(index + 1)]);
        }

        protected override SortedRecords RemoveBefore(ReadOnlySpan<byte> key)
        {
            Search(key, out var index);
            return new Leaf(records[index..]);
        }

        protected override SortedRecords[] SplitInHalf() =>
            [new Leaf(records[..(Width / 2)]), new Leaf(records[(Width / 2)..])];

        /// <summary>Finds the index at which the key is or would be, and returns whether the key is there.</summary>
        private bool Search(ReadOnlySpan<byte> key, out int index)
        {
            index = records.AsSpan().BinarySearch(new SearchKey(key));
            var exists = index >= 0;
            index = exists ? index : ~index;
            return exists;
        }
    }

    private sealed class Branch(SortedRecords[] children) : SortedRecords(children[0]._first)
    {
        public SortedRecords[] Children => children;

        protected override int Width => children.Length;

        public override byte[]? Find(ReadOnlySpan<byte> key) => children[FindChildIndex(key)].Find(key);

        public override IEnumerable<byte[]> EnumerateFrom(byte[] key) =>
            children.Skip(FindChildIndex(key)).SelectMany(child => child.EnumerateFrom(key));

        public override IEnumerable<byte[]> EnumerateAll() => children.SelectMany(static child => child.EnumerateAll());

        public override IEnumerable<byte[]> EnumerateDescendingFrom(byte[] key) =>
            children.Take(FindChildIndex(key) + 1).Reverse().SelectMany(child => child.EnumerateDescendingFrom(key));

        protected override SortedRecords Insert(byte[] record, out byte[]? replaced)
        {
            var index = FindChildIndex(GetKey(record));
            var child = children[index].Insert(record, out replaced);
            return child.Width > MaxWidth ? ReplaceChild(index, child.SplitInHalf()) : ReplaceChild(index, [child]);
        }

        protected override SortedRecords Remove(ReadOnlySpan<byte> key, out byte[]? removed)
        {
            var index = FindChildIndex(key);
            var child = children[index].Remove(key, out removed);
            if (child.Width == 0)
            {
                return Width == 1 ? Empty : ReplaceChild(index, []);
            }

            return removed is null ? this : ReplaceChild(index, [child]);
        }

        protected override SortedRecords RemoveBefore(ReadOnlySpan<byte> key)
        {
            var index = FindChildIndex(key);
            var child = children[index].RemoveBefore(key);
            var later = children[(index + 1)..];
            if (child.Width > 0)
            {
                return new Branch([child, .. later]);
            }

            return later.Length > 0 ? new Branch(later) : Empty;
        }

        protected override SortedRecords[] SplitInHalf() =>
            [new Branch(children[..(Width / 2)]), new Branch(children[(Width / 2)..])];

        private Branch ReplaceChild(int index, ReadOnlySpan<SortedRecords> replacements) =>
            new([.. children.AsSpan(0, index), .. replacements, .. children.AsSpan(index + 1)]);

        /// <summary>
        /// Finds the last child that begins at or before the key, or the first child if there is none.
        /// </summary>
        private int FindChildIndex(ReadOnlySpan<byte> key)
        {
            var index = children.AsSpan().BinarySearch(new SearchKey(key));
            return index >= 0 ? index : Math.Max(~index - 1, 0);
        }
    }

    private readonly ref struct SearchKey(ReadOnlySpan<byte> key) : IComparable<byte[]>, IComparable<SortedRecords>
    {
        private readonly ReadOnlySpan<byte> _key = key;

        public int CompareTo(byte[]? other) => _key.SequenceCompareTo(GetKey(other!));

        public int CompareTo(SortedRecords? other) => CompareTo(other!._first);
    }
}
