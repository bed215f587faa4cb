using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Topics;

/// <summary>
/// Whole lines out of a stream, as many at once as are there: a fast writer costs little, and a slow one is not kept.
/// </summary>
internal sealed class LineBatchReader(Stream input, int maxLines)
{
    private const int MaxBatchBytes = 256 * 1024; // Of several lines: what is sent at once is ordered as one command.

    private readonly byte[] _buffer = new byte[TopicRules.MaxMessageBytes + 2]; // The longest message and the end of its line.
    private int _bufferStart;
    private int _bufferEnd;

    /// <summary>
    /// The next lines with their ends, which the last one may lack; none when it is over. They hold until the next
    /// call.
    /// </summary>
    public ReadOnlyMemory<byte> ReadBatch(out int lineCount)
    {
        while (true)
        {
            var length = GetCompleteLinesLength(out lineCount);
            var isEndOfStream = length == 0 && !FillBuffer();
            if (isEndOfStream && _bufferStart < _bufferEnd)
            {
                (length, lineCount) = (_bufferEnd - _bufferStart, 1);
            }

            if (length > 0 || isEndOfStream)
            {
                _bufferStart += length;
                return _buffer.AsMemory(_bufferStart - length, length);
            }
        }
    }

    /// <summary>The length of the whole lines that are there, up to the limits; one line may be longer.</summary>
    private int GetCompleteLinesLength(out int lineCount)
    {
        var buffered = _buffer.AsSpan(_bufferStart, _bufferEnd - _bufferStart);
        var length = 0;
        for (lineCount = 0; lineCount < maxLines; lineCount++)
        {
            var end = buffered[length..].IndexOf((byte)'\n') + 1;
            if (end == 0 || (lineCount > 0 && length + end > MaxBatchBytes))
            {
                break;
            }

            length += end;
        }

        return length;
    }

    /// <summary>Waits for more; false at the end.</summary>
    private bool FillBuffer()
    {
        _buffer.AsSpan(_bufferStart, _bufferEnd - _bufferStart).CopyTo(_buffer);
        (_bufferStart, _bufferEnd) = (0, _bufferEnd - _bufferStart);
        if (_bufferEnd == _buffer.Length)
        {
            throw new CommandException(
                $"A line is longer than {TopicRules.MaxMessageBytes} bytes, the most that a message may have. The lines before it are published."
            );
        }

        var read = input.Read(_buffer.AsSpan(_bufferEnd));
        _bufferEnd += read;
        return read > 0;
    }
}
