using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Cli.Files;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Cli.Backups;

/// <summary><c>ordo backup FILE|DIR</c>: backs up a running cluster, once or periodically.</summary>
internal static class BackupCommand
{
    private const string FileNamePrefix = "ordo-";
    private const string FileNameSuffix = ".backup";
    private const string FileNameTimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    /// <summary>How soon a periodic backup is retried after a failure.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(1);

    public static CliCommand Create()
    {
        var path = new Argument<string>("path")
        {
            Description =
                "A file, a directory, or - for standard output. An existing file is replaced once "
                + "the backup is complete. In a directory, each backup gets a file name with a timestamp.",
            HelpName = "FILE|DIR",
            Arity = ArgumentArity.ZeroOrOne, // The subcommand has its own argument.

            CustomParser = CliOptions.CreateValidatingParser(static text =>
                text is { Length: > 0 } ? null : "FILE|DIR is empty"
            ),
        };
        var intervalOption = new DurationOption(
            "--interval",
            "Keep running and take a backup at this interval.",
            "1s",
            "30d"
        );
        var keep = CliOptions.IntegerOption(
            "--keep",
            "How many backups to keep in the directory. After each complete backup, the oldest ones beyond "
                + "this count are deleted. Only files with the timestamped names that this command generates are "
                + "counted or deleted.",
            1,
            100_000
        );
        var verify = new Option<bool>("--verify")
        {
            Description =
                "Load each backup as a restore would, before it replaces an older one. That needs about as much memory "
                + "as a member, and space for a copy in TMPDIR. Otherwise, only the checksums are verified.",
        };
        var command = new CliCommand(
            "backup",
            "Writes a backup of the running cluster, or verifies one. It includes all sequences, topics and users.",
            "ordo backup ordo.backup",
            "ordo backup verify ordo.backup",
            "ordo backup /var/backups/ordo/ --interval 1d --keep 14",
            "ordo backup - | ssh vault 'cat > ordo.backup'"
        )
        {
            path,
            intervalOption,
            keep,
            verify,
            VerifyBackupCommand.Create(),
        };
        command.SetAction(
            async (parsed, _) =>
            {
                var (destination, interval, keepCount) = (
                    GetDestination(parsed, path),
                    parsed.GetValue(intervalOption),
                    (int?)parsed.GetValue(keep)
                );
                var isDirectory =
                    destination != OutputTarget.StandardOutputArgument
                    && (Path.EndsInDirectorySeparator(destination) || Directory.Exists(destination));
                if (!isDirectory && (interval is not null || keepCount is not null))
                {
                    throw CommandException.Usage(
                        "--interval and --keep require a directory, such as "
                            + $"'{(destination == OutputTarget.StandardOutputArgument ? "backups" : destination)}/'."
                    );
                }

                // Standard output needs no cleanup and can block forever, so signals keep their default effect.
                if (destination == OutputTarget.StandardOutputArgument)
                {
                    await BackUpToStandardOutputAsync(parsed, parsed.GetValue(verify));
                    return 0;
                }

                using var stop = new ShutdownSignals();
                try
                {
                    var job = new BackupOptions(
                        parsed.GetConnection(),
                        destination,
                        isDirectory,
                        keepCount,
                        parsed.GetValue(verify),
                        parsed.PrintResult
                    );
                    await (
                        interval is { } delay
                            ? BackUpPeriodicallyAsync(parsed, job, delay, stop.ShutdownToken)
                            : BackUpOnceAsync(job, stop.ShutdownToken)
                    );
                }
                catch (OperationCanceledException) when (stop.ShutdownToken.IsCancellationRequested)
                {
                    return interval is null ? CommandException.FailureExitCode : 0;
                }

                return 0;
            }
        );
        return command;
    }

    private sealed record BackupOptions(
        ConnectionSettings Connection,
        string DestinationPath,
        bool IsDestinationDirectory,
        int? KeepCount,
        bool ShouldLoad,
        Action<string, JsonObject> PrintResult
    );

    private static string GetDestination(ParseResult parsed, Argument<string> path) =>
        parsed.GetValue(path) ?? throw CommandException.Usage("FILE|DIR is missing; see 'ordo backup --help'.");

    private static async Task BackUpToStandardOutputAsync(ParseResult parsed, bool shouldLoad)
    {
        if (shouldLoad || parsed.WantsJson)
        {
            throw CommandException.Usage("--verify and --json cannot be combined with -. Write the backup to a file.");
        }

        var connection = parsed.GetConnection();
        try
        {
            await using var output = OutputTarget.OpenStandardOutput();
            await DownloadAsync(connection, output, CancellationToken.None);
            OutputTarget.FlushStandardOutput();
        }
        catch (IOException failure)
        {
            throw new CommandException($"No backup was written to '-': {failure.Message}");
        }
    }

    private static async Task BackUpPeriodicallyAsync(
        ParseResult parsed,
        BackupOptions job,
        TimeSpan interval,
        CancellationToken stop
    )
    {
        while (true)
        {
            var wait = interval;
            try
            {
                await BackUpOnceAsync(job, stop);
            }
            catch (CommandException failure)
            {
                JsonOutput.PrintFailure(failure, parsed.WantsJson);
                wait = interval < RetryDelay ? interval : RetryDelay;
            }

            await Task.Delay(wait, stop);
        }
    }

    private static async Task BackUpOnceAsync(BackupOptions job, CancellationToken stop)
    {
        var file = job.IsDestinationDirectory
            ? Path.Combine(
                job.DestinationPath,
                FileNamePrefix
                    + DateTime.UtcNow.ToString(FileNameTimeFormat, CultureInfo.InvariantCulture)
                    + FileNameSuffix
            )
            : job.DestinationPath;
        var bytes = await WriteBackupFileAsync(job, file, stop);
        await ConfirmAsync(job.Connection, stop);
        try
        {
            job.PrintResult($"wrote {file}, {bytes} bytes", new() { ["file"] = file, ["bytes"] = bytes });
            if (job is { IsDestinationDirectory: true, KeepCount: { } keep })
            {
                PruneOldFiles(job.DestinationPath, Path.GetFileName(file), keep);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(
                $"The backup '{file}' was written, but printing the result or deleting "
                    + $"older backups failed: {failure.Message}"
            );
        }
    }

    private static async Task ConfirmAsync(ConnectionSettings connection, CancellationToken stop)
    {
        try
        {
            using var client = ClientFactory.CreateForCommand(connection);
            await ClientFactory.ConnectAsync(client, connection, stop);
            await client.Admin.ConfirmBackupAsync(stop);
        }
        catch (OrdoException failure)
        {
            StandardError.WriteLine(
                $"warning: The backup is complete, but the metrics do not show it. {failure.Message}"
            );
        }
    }

    /// <summary>The new backup is always kept, even if a wrong clock has given other backups later names.</summary>
    private static void PruneOldFiles(string directory, string newFileName, int keep)
    {
        var others = Directory
            .GetFiles(directory)
            .Where(path => IsGeneratedFileName(path) && Path.GetFileName(path) != newFileName);
        foreach (var old in others.OrderDescending(StringComparer.Ordinal).Skip(keep - 1))
        {
            File.Delete(old);
        }
    }

    private static async Task<long> DownloadAsync(ConnectionSettings connection, Stream output, CancellationToken stop)
    {
        try
        {
            using var client = ClientFactory.CreateForCommand(connection);
            await ClientFactory.ConnectAsync(client, connection, stop);
            using var progress = new BackupProgress("downloading", stop);
            return await client.Admin.BackupAsync(output, progress, stop);
        }
        catch (OrdoException failure)
        {
            throw RequestFailedException.From(
                failure,
                $"The backup could not be downloaded. {ClientErrors.GetMessage(failure)}"
            );
        }
    }

    /// <summary>
    /// Returns whether the file has a name that this command generates for backups. The cleanup of old backups deletes
    /// only such files.
    /// </summary>
    private static bool IsGeneratedFileName(string path) =>
        Path.GetFileName(path) is var name
        && name.StartsWith(FileNamePrefix, StringComparison.Ordinal)
        && name.EndsWith(FileNameSuffix, StringComparison.Ordinal)
        && DateTime.TryParseExact(
            name[FileNamePrefix.Length..^FileNameSuffix.Length],
            FileNameTimeFormat,
            CultureInfo.InvariantCulture,
            DateTimeStyles.None,
            out _
        );

    /// <summary>
    /// Downloads a backup to a temporary file, verifies and flushes it, and then renames it. A failed download
    /// therefore never replaces an existing backup.
    /// </summary>
    private static async Task<long> WriteBackupFileAsync(BackupOptions job, string file, CancellationToken stop)
    {
        try
        {
            PosixDisk.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(file))!);
            using var output = new PendingFile(file, isSecret: true);
            var bytes = await DownloadAsync(job.Connection, output.Stream, stop);
            if (job.ShouldLoad)
            {
                VerifyBackupCommand.Load(output.Stream, file, stop);
            }
            else
            {
                using var progress = new BackupProgress("checking", stop);
                BackupFile.ReadVerifiedClusterId(output.Stream, progress.Report);
            }

            output.Commit();
            return bytes;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new CommandException($"No backup was written to '{file}': {failure.Message}");
        }
    }
}
