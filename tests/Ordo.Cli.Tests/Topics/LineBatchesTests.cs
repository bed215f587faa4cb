using System.Text;
using Ordo.Cli.Topics;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Tests.Topics;

public sealed class LineBatchesTests
{
    [Fact]
    public void What_is_there_comes_at_once_and_the_last_line_may_lack_its_end()
    {
        Assert.Equal(["a\n\nb\r\n:3", "c:1"], Read(new Pieces("a\n\nb\r\nc"), maxLines: 10));
        Assert.Equal(["a\n:1", "bc\n:1"], Read(new Pieces("a\nb", "c\n"), maxLines: 10));
        Assert.Empty(Read(new Pieces(), maxLines: 10));
    }

    [Fact]
    public void No_more_lines_come_at_once_than_are_wanted() =>
        Assert.Equal(["a\nb\n:2", "c\n:1"], Read(new Pieces("a\nb\nc\n"), maxLines: 2));

    [Fact]
    public void A_line_may_be_as_long_as_a_message_and_no_longer()
    {
        var longest = new string('x', TopicRules.MaxMessageBytes);
        Assert.Equal([$"{longest}\r\n:1", "y\n:1"], Read(new Pieces(longest, "\r\n", "y\n"), maxLines: 10));
        Assert.Throws<CommandException>(() => Read(new Pieces(longest, "xxx\n"), maxLines: 10));
    }

    private static List<string> Read(Stream input, int maxLines)
    {
        var batches = new LineBatches(input, maxLines);
        var read = new List<string>();
        while (batches.Next(out var lines) is var text && lines > 0)
        {
            read.Add($"{Encoding.UTF8.GetString(text.Span)}:{lines}");
        }

        return read;
    }

    /// <summary>A stream that gives each text by itself, as a pipe may.</summary>
    private sealed class Pieces(params string[] texts) : MemoryStream
    {
        private readonly Queue<byte[]> _pieces = new(texts.Select(Encoding.UTF8.GetBytes));

        public override int Read(Span<byte> buffer)
        {
            if (!_pieces.TryDequeue(out var piece))
            {
                return 0;
            }

            Assert.True(buffer.Length > 0);
            var taken = Math.Min(piece.Length, buffer.Length);
            piece.AsSpan(0, taken).CopyTo(buffer);
            return taken;
        }
    }
}
