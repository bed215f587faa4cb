using System.Text;
using Ordo.Cli.Topics;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Tests.Topics;

public sealed class LineBatchReaderTests
{
    [Fact]
    public void Returns_available_lines_at_once_and_accepts_an_unterminated_last_line()
    {
        Assert.Equal(["a\n\nb\r\n:3", "c:1"], ReadAllBatches(new OneChunkPerReadStream("a\n\nb\r\nc"), maxLines: 10));
        Assert.Equal(["a\n:1", "bc\n:1"], ReadAllBatches(new OneChunkPerReadStream("a\nb", "c\n"), maxLines: 10));
        Assert.Empty(ReadAllBatches(new OneChunkPerReadStream(), maxLines: 10));
    }

    [Fact]
    public void Batch_has_at_most_the_maximum_number_of_lines() =>
        Assert.Equal(["a\nb\n:2", "c\n:1"], ReadAllBatches(new OneChunkPerReadStream("a\nb\nc\n"), maxLines: 2));

    [Fact]
    public void Line_length_is_limited_to_the_maximum_message_size()
    {
        var longest = new string('x', TopicRules.MaxMessageBytes);
        Assert.Equal(
            [$"{longest}\r\n:1", "y\n:1"],
            ReadAllBatches(new OneChunkPerReadStream(longest, "\r\n", "y\n"), maxLines: 10)
        );
        Assert.Throws<CommandException>(() =>
            ReadAllBatches(new OneChunkPerReadStream(longest, "xxx\n"), maxLines: 10)
        );
    }

    private static List<string> ReadAllBatches(Stream input, int maxLines)
    {
        var reader = new LineBatchReader(input, maxLines);
        var batches = new List<string>();
        while (reader.ReadBatch(out var lineCount) is var text && lineCount > 0)
        {
            batches.Add($"{Encoding.UTF8.GetString(text.Span)}:{lineCount}");
        }

        return batches;
    }

    /// <summary>A stream that returns one chunk per read, as a pipe can.</summary>
    private sealed class OneChunkPerReadStream(params string[] texts) : MemoryStream
    {
        private readonly Queue<byte[]> _chunks = new(texts.Select(Encoding.UTF8.GetBytes));

        public override int Read(Span<byte> buffer)
        {
            if (!_chunks.TryDequeue(out var chunk))
            {
                return 0;
            }

            Assert.True(buffer.Length > 0);
            var bytesRead = Math.Min(chunk.Length, buffer.Length);
            chunk.AsSpan(0, bytesRead).CopyTo(buffer);
            return bytesRead;
        }
    }
}
