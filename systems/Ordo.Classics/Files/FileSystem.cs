using System.Globalization;
using System.Text;

namespace Ordo.Classics.Files;

/// <summary>
/// A change with its place in the order: the epoch rises with each new leader, the counter with each change in it.
/// </summary>
internal sealed record Transaction(string Command, long Epoch, long Counter)
{
    /// <summary>Reads a line of a history file; null when it is none.</summary>
    public static Transaction? Parse(string line) =>
        line.Split(' ') is [.. var command, var epoch, var counter]
        && FileCommand.TryParse(string.Join(' ', command), out var change)
        && change.IsChange
        && long.TryParse(epoch, NumberStyles.None, CultureInfo.InvariantCulture, out var first)
        && long.TryParse(counter, NumberStyles.None, CultureInfo.InvariantCulture, out var second)
            ? new Transaction($"{change}", first, second)
            : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Command} {Epoch} {Counter}");
}

/// <summary>
/// The files of one server: the same on each that has applied the same changes in the same order (specs/s03 §5 and §6).
/// </summary>
internal sealed class FileSystem
{
    private readonly Dictionary<string, StringBuilder> _files = [];
    private long _epoch;
    private long _counter;

    /// <summary>Whether a client has changed something, beyond a history that was taken over.</summary>
    public bool IsChanged { get; private set; }

    /// <summary>A new leader begins a new epoch, unless nothing has happened in this one.</summary>
    public void BeginEpoch() => (_epoch, _counter) = _counter == 0 ? (_epoch, 0) : (_epoch + 1, 0);

    /// <summary>Applies a change. One that fails has its place in the order, too.</summary>
    public (Transaction Transaction, string Answer) Apply(FileCommand change)
    {
        var transaction = new Transaction($"{change}", _epoch, _counter++);
        IsChanged = true;
        return (transaction, Change(change));
    }

    /// <summary>
    /// Takes over a history from before; of several the longest, until a client has changed something.
    /// </summary>
    public bool TryRestore(IReadOnlyList<Transaction> history)
    {
        if (
            IsChanged
            || history is not [.., var (_, epoch, counter)]
            || (epoch, counter + 1).CompareTo((_epoch, _counter)) <= 0
        )
        {
            return false;
        }

        _files.Clear();
        foreach (var transaction in history)
        {
            _ = FileCommand.TryParse(transaction.Command, out var change);
            Change(change!);
        }

        (_epoch, _counter) = (epoch, counter + 1);
        return true;
    }

    public string Read(string file) =>
        _files.TryGetValue(file, out var text)
            ? $"SERVER: READING FILE '{file}':\n{text}"
            : $"SERVER: ERROR: FILE '{file}' NOT IN FILESYSTEM AT THIS TIME";

    private string Change(FileCommand change)
    {
        var (word, file, text) = change;
        switch (word)
        {
            case "create" when _files.TryAdd(file, new StringBuilder()):
                return $"    SERVER: CREATED FILE '{file}'\n";
            case "create":
                return $"    SERVER: ERROR: FILE '{file}' ALREADY EXISTS\n";
            case "delete" when _files.Remove(file):
                return $"    SERVER: DELETED FILE '{file}'\n";
            case "append" when _files.TryGetValue(file, out var written):
                written.Append(text).Append('\n');
                return $"    SERVER: WROTE '{text}' TO FILE '{file}'\n";
            default:
                return $"    SERVER: ERROR: FILE '{file}' DOESN'T EXIST\n";
        }
    }
}
