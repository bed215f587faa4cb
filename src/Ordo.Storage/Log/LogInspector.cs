namespace Ordo.Storage;

/// <summary>Reads a log without locking or modifying it.</summary>
/// <remarks>
/// If the member is running, the last record may appear incomplete, and segments may disappear during the scan.
/// </remarks>
public static class LogInspector
{
    /// <summary>Enumerates all segments and records, oldest first. The result is empty if there is no log.</summary>
    /// <remarks>
    /// The last item is a <see cref="LogEndItem"/>, or a <see cref="LogErrorItem"/> if the scan failed.
    /// </remarks>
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
