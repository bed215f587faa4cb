namespace Ordo.Storage;

/// <summary>Reads a log without touching it: no lock, no cut.</summary>
/// <remarks>
/// Of a running member it may see the newest record half written, or miss a segment that is released meanwhile.
/// </remarks>
public static class LogInspector
{
    /// <summary>All segments and records from the oldest on; nothing at all for a directory without a log.</summary>
    /// <remarks>The last is a <see cref="LogEndItem"/>, or a <see cref="LogErrorItem"/> where the log cannot be
    /// trusted further.</remarks>
    public static IEnumerable<LogScanItem> Read(IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        return ReadAll(new LogScanner(disk, expected: null));
    }

    private static IEnumerable<LogScanItem> ReadAll(LogScanner scanner)
    {
        using var items = scanner.Scan().GetEnumerator();
        while (true)
        {
            var error = MoveNextOrGetError(items, out var hasNext);
            if (error is not null)
            {
                yield return error;
                yield break;
            }

            if (!hasNext)
            {
                break;
            }

            yield return items.Current;
        }

        if (scanner.SegmentHeaderError is { } headerError)
        {
            yield return new LogErrorItem(headerError.FileName, 0, headerError);
        }
    }

    private static LogErrorItem? MoveNextOrGetError(IEnumerator<LogScanItem> items, out bool hasNext)
    {
        try
        {
            hasNext = items.MoveNext();
            return null;
        }
        catch (CorruptLogException exception)
        {
            hasNext = false;
            return new LogErrorItem(exception.FileName, exception.Offset, exception);
        }
    }
}
