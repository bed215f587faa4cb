using System.Text;

namespace Ordo.Server.Features;

/// <summary>Reads the start of a text ahead, and then returns the whole text.</summary>
internal sealed class ReplayingReader : TextReader
{
    private readonly TextReader _source;
    private int _headPosition;

    public ReplayingReader(TextReader source, int headLength)
    {
        _source = source;
        var head = new StringBuilder();
        var buffer = new char[4096];
        while (head.Length < headLength && source.Read(buffer) is > 0 and var count)
        {
            head.Append(buffer, 0, count);
        }

        Head = head.ToString();
    }

    public string Head { get; }

    /// <summary>The last character that has been returned.</summary>
    public char LastCharacter { get; private set; }

    public override int Read(char[] buffer, int index, int count) => Read(buffer.AsSpan(index, count));

    public override int Read(Span<char> buffer)
    {
        var count = Math.Min(buffer.Length, Head.Length - _headPosition);
        Head.AsSpan(_headPosition, count).CopyTo(buffer);
        _headPosition += count;
        if (count == 0)
        {
            count = _source.Read(buffer);
        }

        if (count > 0)
        {
            LastCharacter = buffer[count - 1];
        }

        return count;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _source.Dispose();
        }

        base.Dispose(disposing);
    }
}
