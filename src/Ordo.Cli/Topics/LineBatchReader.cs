using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Topics;

/// <summary>
/// Reads the complete lines that are currently available from a stream. Fast input is thus batched, and slow input is
/// not delayed.
/// </summary>
internal sealed class LineBatchReader(Stream input, int maxLines)
{
    private const int MaxBatchBytes = 256 * 1024; // A batch must fit in one publish request.

    // The buffer holds the longest message and its line ending.
    private readonly byte[] _buffer = new byte[TopicRules.MaxMessageBytes + 2];
    private int _bufferStart;
    private int _bufferEnd;

    /// <summary>
    /// Returns the next lines with their line endings, or nothing at the end of the stream. The last line may have no
    /// ending. The memory is valid until the next call.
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

    /// <summary>
    /// Returns the length in bytes of the next batch of complete lines. Only a batch with a single line may exceed
    /// <see cref="MaxBatchBytes"/>.
    /// </summary>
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

    /// <summary>Waits for more input. Returns false at the end of the stream.</summary>
    private bool FillBuffer()
    {
        _buffer.AsSpan(_bufferStart, _bufferEnd - _bufferStart).CopyTo(_buffer);
        (_bufferStart, _bufferEnd) = (0, _bufferEnd - _bufferStart);
        if (_bufferEnd == _buffer.Length)
        {
            throw new CommandException(
                $"A line is longer than {TopicRules.MaxMessageBytes} bytes, the maximum message size. All earlier "
                    + "lines were published."
            );
        }

        var read = input.Read(_buffer.AsSpan(_bufferEnd));
        _bufferEnd += read;
        return read > 0;
    }
}
