using System.Globalization;
using Ordo.CommandLine;
using Ordo.Systems.FileSystem.Core;

namespace Ordo.Systems.FileSystem;

/// <summary>The text file with one line per committed transaction: the command, the epoch and the counter.</summary>
/// <remarks>
/// The journal is the durable copy. This file is not flushed to disk, and it is rewritten from the journal at every
/// start.
/// </remarks>
internal sealed class HistoryFile(string path, Action<string> print) : IDisposable
{
    private const int MaxLineLengthInError = 100;

    /// <summary>The highest epoch or counter in an imported file. It leaves room for later epochs.</summary>
    private const long MaxEpochOrCounter = int.MaxValue;

    private StreamWriter? _writer;

    /// <summary>Reads the transactions of a history file, so that a new server can import them.</summary>
    /// <exception cref="CommandException">The file is missing, or a line is invalid or out of order.</exception>
    public static List<Transaction> Read(string path)
    {
        if (!File.Exists(path))
        {
            throw new CommandException(
                $"There is no history file {path}. Correct the path, or omit it to start without a history."
            );
        }

        List<Transaction> transactions = [];
        foreach (var (index, line) in File.ReadLines(path).Index())
        {
            if (string.IsNullOrWhiteSpace(line))
            {
                continue;
            }

            if (ParseLine(line) is not { } transaction)
            {
                var quoted = line.Length > MaxLineLengthInError ? $"{line[..MaxLineLengthInError]}..." : line;
                throw new CommandException(
                    $"{path}, line {index + 1} is '{quoted}'; expected: <command> <epoch> <counter>."
                );
            }

            if (Math.Max(transaction.Zxid.Epoch, transaction.Zxid.Counter) > MaxEpochOrCounter)
            {
                throw new CommandException(
                    $"{path}, line {index + 1}: {transaction.Zxid} is too high for a transaction ID "
                        + "(epoch,counter). Renumber the lines with epochs and counters of at most "
                        + $"{MaxEpochOrCounter}."
                );
            }

            if (transactions is [.., var previous] && !(transaction.Zxid > previous.Zxid))
            {
                throw new CommandException(
                    $"{path}, line {index + 1}: transaction {transaction.Zxid} follows transaction "
                        + $"{previous.Zxid}, but the transactions must be in ascending order. Sort the lines by "
                        + "epoch and counter, and remove duplicates."
                );
            }

            transactions.Add(transaction);
        }

        return transactions;
    }

    /// <exception cref="CommandException">The file cannot be written.</exception>
    public void AppendOrReplace(TransactionsApplied applied)
    {
        try
        {
            if (applied.IsFullHistory)
            {
                ReplaceContents(applied.Transactions);
            }
            else
            {
                Append(applied.Transactions);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"The server is stopping, because it cannot write {path}: {error.Message}");
        }
    }

    public void Dispose() => _writer?.Dispose();

    private static Transaction? ParseLine(string line) =>
        line.TrimEnd().Split(' ') is [.. var commandParts, var epochText, var counterText]
        && FileCommand.TryParse(string.Join(' ', commandParts), out var command)
        && command.IsWrite
        && long.TryParse(epochText, NumberStyles.None, CultureInfo.InvariantCulture, out var epoch)
        && long.TryParse(counterText, NumberStyles.None, CultureInfo.InvariantCulture, out var counter)
            ? new Transaction(new Zxid(epoch, counter), command, RequestId: 0)
            : null;

    private void Append(IReadOnlyList<Transaction> transactions)
    {
        _writer ??= new StreamWriter(path, append: true);
        foreach (var transaction in transactions)
        {
            _writer.WriteLine(transaction.ToString());
        }

        _writer.Flush();
    }

    /// <summary>
    /// Replaces the file atomically. If the old file has lines that the new history lacks, the old file is kept under
    /// another name, because it may be the only copy of those lines.
    /// </summary>
    private void ReplaceContents(IReadOnlyList<Transaction> transactions)
    {
        _writer?.Dispose();
        _writer = null;
        var lines = transactions.Select(transaction => transaction.ToString());
        var newPath = $"{path}.new";
        File.WriteAllLines(newPath, lines);
        if (File.Exists(path) && !IsFilePrefixOf(lines))
        {
            var candidates = Enumerable.Range(1, int.MaxValue).Select(number => $"{path}.old{number}");
            var oldPath = candidates.First(candidate => !File.Exists(candidate));
            File.Move(path, oldPath);
            print(
                $"SERVER: Saved the previous {path} as {oldPath}. The file lists transactions that are not in this "
                    + "server's data directory. This is expected after a start with an empty data directory."
            );
        }

        File.Move(newPath, path, overwrite: true);
    }

    private bool IsFilePrefixOf(IEnumerable<string> lines)
    {
        var lineCount = File.ReadLines(path).Count();
        return File.ReadLines(path).SequenceEqual(lines.Take(lineCount));
    }
}
