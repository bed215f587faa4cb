using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Cli.Backups.Format4;
using Ordo.Cli.Commands;
using Ordo.CommandLine;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Cli.Backups;

/// <summary><c>ordo backup verify BACKUP</c>: loads a backup as a restore would, and lists its contents.</summary>
internal static partial class VerifyBackupCommand
{
    /// <summary>The most sequences, topics or users that the text output lists. The JSON output lists all.</summary>
    private const int MaxListedItems = 50;

    public static CliCommand Create()
    {
        var path = BackupInput.CreateArgument("In a directory, the newest backup is checked.");
        var command = new CliCommand(
            "verify",
            "Checks that a backup can be loaded, and lists its contents. It needs space for a copy in TMPDIR.",
            "ordo backup verify ordo.backup"
        )
        {
            path,
        };
        command.IsOffline = true;
        command.SetAction(parsed =>
        {
            var contents = Read(parsed.GetRequiredValue(path));
            if (parsed.WantsJson)
            {
                JsonOutput.Print(contents, BackupJsonContext.Default.BackupContents);
            }
            else
            {
                Print(contents);
            }
        });
        return command;
    }

    private static BackupContents Read(string path)
    {
        if (!Path.Exists(path))
        {
            throw new CommandException($"There is no file '{path}'.");
        }

        using var stop = new ShutdownSignals();
        try
        {
            return BackupInput.Read(path, BackupDirectory.OpenNewest, backup => Load(backup, path, stop.ShutdownToken));
        }
        catch (InvalidDataException failure)
        {
            var verdict = Directory.Exists(path) ? "failed the check" : "cannot be restored";
            throw new CommandException($"'{path}' {verdict}. {failure.Message}");
        }
    }

    private static BackupContents Describe(BackupManifest manifest, OrdoState state, IReadOnlyList<string> changes)
    {
        var sequences = state
            .Sequences.List("", int.MaxValue)
            .Select(sequence => new SequenceSummary(
                sequence.Name,
                sequence.LastId,
                state.Registers.Summarize(sequence.Name)?.LastNumber
            ));
        var topics = state
            .Topics.List("", int.MaxValue)
            .Select(topic => new TopicSummary(
                topic.Name,
                topic.LastOffset - topic.FirstRetainedOffset + 1,
                topic.LastOffset
            ));
        return new BackupContents(
            manifest.ClusterId,
            JsonOutput.FormatTime(manifest.Time),
            manifest.Snapshot.TotalBytes,
            [.. sequences],
            [.. state.Sequences.EnumerateDeletedNames()],
            [.. topics],
            [.. state.AccessControl.Users.Select(user => user.Name)],
            state.HistoryCounts.Records,
            state.HistoryCounts.ExpiringKeys,
            state.Tree.NodeCount,
            changes
        );
    }

    /// <summary>Loads a backup as a restore would, in a temporary directory.</summary>
    public static BackupContents Load(Backup backup, string file, CancellationToken stop)
    {
        DirectoryInfo? directory = null;
        try
        {
            using var converted = ConvertedBackup.IsNeededFor(backup.Manifest)
                ? ConvertedBackup.Create(backup, stop)
                : null;
            var current = converted?.Backup ?? backup;
            directory = Directory.CreateTempSubdirectory("ordo-verify-");
            using var progress = new BackupProgress("unpacking", stop);
            using var import = new SnapshotImport(new PosixDisk(directory.FullName), DataDirectories.OpenHistoryStore);
            var state = current.Load(import, onProgress: progress.Report);
            progress.VerifyHistory(state);
            return Describe(backup.Manifest with { Time = current.Manifest.Time }, state, converted?.Changes ?? []);
        }
        catch (Exception failure)
            when (failure
                    is InvalidDataException
                        or StateCorruptException
                        or SnapshotFormatException
                        or HistoryReadException
            )
        {
            throw new CommandException($"'{file}' cannot be restored. {failure.Message}");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(
                $"'{file}' could not be unpacked. {failure.Message} To use another directory, set TMPDIR."
            );
        }
        catch (Exception failure)
            when (failure is MemberInvariantException or StorageException or OperationCanceledException)
        {
            throw new CommandException($"'{file}' was not checked. {failure.Message}");
        }
        finally
        {
            directory?.Delete(recursive: true);
        }
    }

    private static void Print(BackupContents backup)
    {
        var output = Console.Out;
        output.WriteLine($"the backup is valid: {backup.Bytes} bytes");
        output.WriteLine($"cluster: {backup.ClusterId}");
        output.WriteLine($"taken at: {backup.Time}");
        PrintList("sequences", backup.Sequences, item => $"{item.Name}: last {item.LastNumber ?? $"{item.LastId}"}");
        PrintList("deleted sequences", backup.DeletedSequences, name => name);
        PrintList("topics", backup.Topics, item =>
            $"{item.Name}: last offset {item.LastOffset}, {item.MessageCount} retained"
        );
        PrintList("users", backup.Users, name => name);
        output.WriteLine($"records in registers and the audit log: {backup.RegisterRecordCount}");
        output.WriteLine($"idempotency keys outside registers: {backup.IdempotencyKeyCount}");
        output.WriteLine($"tree nodes, including built-in ones: {backup.NodeCount}");
        ConvertedBackup.PrintChanges(output, backup.ConversionChanges);
    }

    private static void PrintList<T>(string title, IReadOnlyList<T> items, Func<T, string> format)
    {
        Console.Out.WriteLine($"{title}: {items.Count}");
        foreach (var item in items.Take(MaxListedItems))
        {
            Console.Out.WriteLine($"  {format(item)}");
        }

        if (items.Count > MaxListedItems)
        {
            Console.Out.WriteLine($"  and {items.Count - MaxListedItems} more, which --json lists");
        }
    }

    internal sealed record BackupContents(
        Guid ClusterId,
        string? Time,
        long Bytes,
        IReadOnlyList<SequenceSummary> Sequences,
        IReadOnlyList<string> DeletedSequences,
        IReadOnlyList<TopicSummary> Topics,
        IReadOnlyList<string> Users,
        long RegisterRecordCount,
        long IdempotencyKeyCount,
        int NodeCount,
        IReadOnlyList<string> ConversionChanges
    );

    internal sealed record SequenceSummary(string Name, long LastId, string? LastNumber);

    internal sealed record TopicSummary(string Name, long MessageCount, long LastOffset);

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(BackupContents))]
    private sealed partial class BackupJsonContext : JsonSerializerContext;
}
