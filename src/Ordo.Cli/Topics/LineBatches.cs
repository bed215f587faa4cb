using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Topics;

/// <summary>
/// Whole lines out of a stream, as many at once as are there: a fast writer costs little, and a slow one is not kept.
/// </summary>
internal sealed class LineBatches(Stream input, int maxLines)
{
    private const int MaxBytes = 256 * 1024; // Of several lines: what is sent at once is ordered as one command.

    private readonly byte[] _bytes = new byte[TopicRules.MaxMessageBytes + 2]; // The longest message and the end of its line.
    private int _start;
    private int _end;

    /// <summary>
    /// The next lines with their ends, which the last one may lack; none when it is over. They hold until the next
    /// call.
    /// </summary>
    public ReadOnlyMemory<byte> Next(out int lines)
    {
        while (true)
        {
            var length = Take(out lines);
            var isOver = length == 0 && !Fill();
            if (isOver && _start < _end)
            {
                (length, lines) = (_end - _start, 1);
            }

            if (length > 0 || isOver)
            {
                _start += length;
                return _bytes.AsMemory(_start - length, length);
            }
        }
    }

    /// <summary>The length of the whole lines that are there, up to the limits; one line may be longer.</summary>
    private int Take(out int lines)
    {
        var there = _bytes.AsSpan(_start, _end - _start);
        var length = 0;
        for (lines = 0; lines < maxLines; lines++)
        {
            var end = there[length..].IndexOf((byte)'\n') + 1;
            if (end == 0 || (lines > 0 && length + end > MaxBytes))
            {
                break;
            }

            length += end;
        }

        return length;
    }

    /// <summary>Waits for more; false at the end.</summary>
    private bool Fill()
    {
        _bytes.AsSpan(_start, _end - _start).CopyTo(_bytes);
        (_start, _end) = (0, _end - _start);
        if (_end == _bytes.Length)
        {
            throw new CommandException(
                $"A line is longer than {TopicRules.MaxMessageBytes} bytes, the most that a message may have. The lines before it are published."
            );
        }

        var read = input.Read(_bytes.AsSpan(_end));
        _end += read;
        return read > 0;
    }
}
