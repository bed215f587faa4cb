using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Transfer.Sending.Fast;

namespace Ordo.Transfer.Sending;

/// <summary>
/// Tells what became of files, a line for each: stored ones on standard output, the others on standard error.
/// </summary>
internal sealed class SendResultPrinter(SenderConsole console, bool json)
{
    private readonly List<(SendItem Item, string Line)> _errors = [];
    private readonly HashSet<SendItem> _storedItems = new(ReferenceEqualityComparer.Instance);

    public int StoredFileCount => _storedItems.Count;

    /// <summary>Keeps the line about a file that is not sent, until the end.</summary>
    public void AddError(SendItem item, string line) => _errors.Add((item, line));

    /// <summary>Forgets the problems of files that are tried once more.</summary>
    public void ClearErrors() => _errors.Clear();

    /// <summary>A file has arrived by the classic protocol, whose lines have told people so.</summary>
    public void ReportStopAndWaitFileStored(SendItem item, long size, Instant startedAt)
    {
        _storedItems.Add(item);
        if (json)
        {
            PrintJsonStoredFile(item, item.StopAndWaitRemoteName, size, startedAt, "classic");
        }
    }

    /// <summary>Tells of every file of a session of the fast mode that is settled.</summary>
    public void ReportFastModeResults(IReadOnlyList<SendItem> items, FileSendStatusTracker results, Instant startedAt)
    {
        for (var i = 0; i < items.Count; i++)
        {
            if (results.GetError(i) is { } error)
            {
                AddError(items[i], $"'{items[i].LocalPath}' is not sent: {error}");
            }
            else if (results.GetStoredName(i) is { } name)
            {
                ReportFastModeFileStored(items[i], NormalizeSeparators(name), results.GetFileSize(i), startedAt);
            }
            else if (results.HasSessionEnded)
            {
                AddError(items[i], $"the receiver does not say what became of '{items[i].LocalPath}': send it again.");
            }
        }
    }

    /// <summary>
    /// Tells the problems before the error that ends everything; for programs, that is the problem of all other files.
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

    /// <summary>Ends it.</summary>
    /// <exception cref="CommandException">
    /// There are problems: the last of them is its line, those before it are told.
    /// </exception>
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
                $"'{item.RemoteName}' was there already: '{item.LocalPath}' is stored as '{name}'."
            );
        }
    }

    /// <summary>A name as a receiver understands it, to whom a backslash, too, stands between folders.</summary>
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
