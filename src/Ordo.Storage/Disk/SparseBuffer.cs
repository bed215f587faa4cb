namespace Ordo.Storage;

/// <summary>
/// The content of a file in memory. A page is allocated only when a nonzero byte is first written to it.
/// </summary>
internal sealed class SparseBuffer
{
    private const int PageBytes = 4096;
    private readonly List<byte[]?> _pages = [];

    public long Length { get; private set; }

    public int Read(long offset, Span<byte> buffer)
    {
        var total = (int)Math.Clamp(Length - offset, 0, buffer.Length);
        for (var copied = 0; copied < total; )
        {
            var (page, start) = Locate(offset + copied);
            var count = Math.Min(PageBytes - start, total - copied);
            var target = buffer.Slice(copied, count);
            if (_pages[page] is { } bytes)
            {
                bytes.AsSpan(start, count).CopyTo(target);
            }
            else
            {
                target.Clear();
            }

            copied += count;
        }

        return total;
    }

    public void Write(long offset, ReadOnlySpan<byte> source)
    {
        SetLength(Math.Max(Length, offset + source.Length));
        for (var copied = 0; copied < source.Length; )
        {
            var (page, start) = Locate(offset + copied);
            var count = Math.Min(PageBytes - start, source.Length - copied);
            var part = source.Slice(copied, count);
            if (_pages[page] is { } bytes)
            {
                part.CopyTo(bytes.AsSpan(start));
            }
            else if (part.ContainsAnyExcept((byte)0))
            {
                part.CopyTo((_pages[page] = new byte[PageBytes]).AsSpan(start));
            }

            copied += count;
        }
    }

    public void SetLength(long length)
    {
        var pages = (int)((length + PageBytes - 1) / PageBytes);
        if (pages < _pages.Count)
        {
            _pages.RemoveRange(pages, _pages.Count - pages);
        }

        while (_pages.Count < pages)
        {
            _pages.Add(null);
        }

        if (length < Length && _pages.Count > 0 && length % PageBytes is var used and > 0)
        {
            _pages[^1]?.AsSpan((int)used).Clear();
        }

        Length = length;
    }

    public byte[] ToArray()
    {
        var bytes = new byte[Length];
        Read(0, bytes);
        return bytes;
    }

    public SparseBuffer Copy()
    {
        var copy = new SparseBuffer { Length = Length };
        copy._pages.AddRange(_pages.Select(page => (byte[]?)page?.Clone()));
        return copy;
    }

    private static (int Page, int Start) Locate(long offset) => ((int)(offset / PageBytes), (int)(offset % PageBytes));
}
