using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Transfer.Sending.Fast;

namespace Ordo.Transfer.Sending;

/// <summary>Prints one result per file. Successes go to standard output, and errors go to standard error.</summary>
internal sealed class SendResultPrinter(SenderConsole console, bool json)
{
    private readonly List<(SendItem Item, string Line)> _errors = [];
    private readonly HashSet<SendItem> _storedItems = new(ReferenceEqualityComparer.Instance);

    public int StoredFileCount => _storedItems.Count;

    /// <summary>Records an error to print when the transfer ends.</summary>
    public void AddError(SendItem item, string line) => _errors.Add((item, line));

    /// <summary>Clears the recorded errors before the files are retried.</summary>
    public void ClearErrors() => _errors.Clear();

    /// <summary>
    /// Records a stored file. Only JSON is printed here, because the send loop prints the text output.
    /// </summary>
    public void ReportStopAndWaitFileStored(SendItem item, long size, Instant startedAt)
    {
        _storedItems.Add(item);
        if (json)
        {
            PrintJsonStoredFile(item, item.StopAndWaitRemoteName, size, startedAt, "classic");
        }
    }

    /// <summary>
    /// Prints the name of each file that a fast-mode transfer stored. Saves the errors to print when the transfer ends.
    /// </summary>
    public void ReportFastModeResults(IReadOnlyList<SendItem> items, FileSendStatusTracker results, Instant startedAt)
    {
        for (var i = 0; i < items.Count; i++)
        {
            if (results.GetError(i) is { } error)
            {
                AddError(items[i], $"Failed to send '{items[i].LocalPath}': {error}");
            }
            else if (results.GetStoredName(i) is { } name)
            {
                ReportFastModeFileStored(items[i], NormalizeSeparators(name), results.GetFileSize(i), startedAt);
            }
            else if (results.HasSessionEnded)
            {
                AddError(
                    items[i],
                    $"The receiver reported no result for '{items[i].LocalPath}', so the file may not have "
                        + "been stored. Send it again."
                );
            }
        }
    }

    /// <summary>
    /// Prints the errors of individual files after the whole transfer was aborted. JSON output also reports every
    /// unfinished file as failed.
    /// </summary>
    public void ReportAborted(IReadOnlyList<SendItem> items, string reason)
    {
        _errors.ForEach(error => StandardError.WriteLine(error.Line));
        PrintJsonErrors();
        var reported = _errors
            .Select(error => error.Item)
            .Concat(_storedItems)
            .ToHashSet(ReferenceEqualityComparer.Instance);
        foreach (var item in items.Where(item => json && !reported.Contains(item)))
        {
            PrintJsonError(item, reason);
        }
    }

    /// <summary>
    /// Prints all recorded errors except the last. The last error is thrown, so that the CLI prints it.
    /// </summary>
    /// <exception cref="CommandException">At least one file failed.</exception>
    public void ReportErrorsAndThrowIfAny()
    {
        if (_errors.Count > 0)
        {
            PrintJsonErrors();
            _errors.SkipLast(1).ToList().ForEach(error => StandardError.WriteLine(error.Line));
            throw new CommandException(_errors[^1].Line);
        }
    }

    private void ReportFastModeFileStored(SendItem item, string name, long size, Instant startedAt)
    {
        _storedItems.Add(item);
        if (json)
        {
            PrintJsonStoredFile(item, name, size, startedAt, "fast");
            return;
        }

        console.WriteLine($"'{item.LocalPath}' is stored as '{name}'.");
        if (name != NormalizeSeparators(item.RemoteName))
        {
            StandardError.WriteLine(
                $"Stored '{item.LocalPath}' as '{name}' because '{item.RemoteName}' already exists on the receiver."
            );
        }
    }

    /// <summary>Converts backslashes to slashes, because the receiver treats both as separators.</summary>
    private static string NormalizeSeparators(string name) => name.Replace('\\', '/');

    private void PrintJsonErrors()
    {
        if (json)
        {
            _errors.ForEach(error => PrintJsonError(error.Item, error.Line));
        }
    }

    private void PrintJsonError(SendItem item, string error) =>
        console.WriteLine(
            JsonText.Serialize(
                new
                {
                    file = item.LocalPath,
                    name = item.RemoteName,
                    error,
                }
            )
        );

    private void PrintJsonStoredFile(SendItem item, string name, long size, Instant startedAt, string mode) =>
        console.WriteLine(
            JsonText.Serialize(
                new
                {
                    file = item.LocalPath,
                    name,
                    size,
                    seconds = Math.Round((MonotonicClock.Now - startedAt).TotalSeconds, 3),
                    mode,
                }
            )
        );
}
