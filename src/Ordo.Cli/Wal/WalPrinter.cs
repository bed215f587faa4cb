using System.Text.RegularExpressions;
using Ordo.Cli.Commands;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Cli.Wal;

/// <summary>Decodes the records, entries and commands of a log. Subclasses define the output format.</summary>
internal abstract partial class WalPrinter
{
    public void Write(LogScanItem item)
    {
        switch (item)
        {
            case ScannedSegment segment:
                WriteSegment(segment);
                break;
            case ScannedRecord { Payload.IsEmpty: true } marker:
                WriteTailMarker(marker);
                break;
            case ScannedRecord record when LogRecord.TryRead(record.Payload) is { } content:
                WriteRecord(record, content);
                break;
            case ScannedRecord record:
                WriteUnknownRecord(record);
                break;
            case LogEndItem end:
                WriteLogEnd(end);
                break;
            case LogErrorItem { Error: FormatTooOldException or FormatTooNewException }:
                break; // An unsupported format version is not corruption. WalCommand reports this error.
            case LogErrorItem problem:
                WriteCorruption(problem);
                break;
        }
    }

    protected abstract void WriteSegment(ScannedSegment segment);

    protected abstract void WriteRecord(ScannedRecord record, LogRecord content);

    /// <summary>Prints an empty record, which confirms that the previous record was flushed.</summary>
    protected abstract void WriteTailMarker(ScannedRecord record);

    /// <summary>Prints an intact record that this version cannot decode.</summary>
    protected abstract void WriteUnknownRecord(ScannedRecord record);

    protected abstract void WriteLogEnd(LogEndItem end);

    /// <summary>Prints the position at which corruption begins.</summary>
    protected abstract void WriteCorruption(LogErrorItem problem);

    /// <summary>
    /// Decodes the command of an entry, or each command of a batch. Returns a single null if the entry has no command,
    /// or if this version of Ordo cannot decode the command.
    /// </summary>
    protected static IEnumerable<CommandEnvelope?> DecodeCommands(RaftEntry entry) =>
        entry.Kind == EntryKind.Command && CommandCodec.TryRead(entry.Command.Span, out var envelope)
            ? [.. envelope.Unbatch()]
            : [null];

    /// <summary>Returns a name such as <c>create-sequence</c>, which is derived from the command's type.</summary>
    protected static string GetEntryKindName(RaftEntry entry, CommandEnvelope? envelope) =>
        envelope is null
            ? entry.Kind == EntryKind.NoOp
                ? "no-op"
                : "unreadable"
            : UppercaseLetterRegex()
                .Replace(envelope.Command.GetType().Name[..^nameof(Command).Length], "-$0")
                .TrimStart('-')
                .ToLowerInvariant();

    protected static IEnumerable<(string Name, object Value)> GetCommandFields(CommandEnvelope envelope)
    {
        var command = envelope.Command;
        var fields = command.DescribeFields();
        if (command.Fence is { } fence)
        {
            fields = fields.Append(("fence", $"{fence.LockName}={fence.Token}"));
        }

        return command.TargetName.Length == 0 ? fields : fields.Prepend(("name", command.TargetName));
    }

    protected static string FormatMemberId(MemberId member) => member.IsNone ? "none" : member.ToString();

    /// <summary>
    /// Formats the timestamp that is stored with a command in the log, in UTC. Returns null if the command has no
    /// timestamp.
    /// </summary>
    protected static string? FormatCommandClusterTime(CommandEnvelope envelope) =>
        envelope.ClusterTimeMs == 0
            ? null
            : JsonOutput.FormatTime(DateTimeOffset.FromUnixTimeMilliseconds(envelope.ClusterTimeMs));

    [GeneratedRegex("[A-Z]")]
    private static partial Regex UppercaseLetterRegex();
}
