using System.CommandLine;
using System.Globalization;
using Ordo.Cli.Api;
using Ordo.CommandLine;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Cli.Commands;

/// <summary>
/// <c>ordo backup FILE|DIR</c>: all that the cluster holds, from any member, while it serves; once, or again and again.
/// </summary>
internal static class BackupCommand
{
    private const string StandardOutputArgument = "-";
    private const string FileNamePrefix = "ordo-";
    private const string FileNameSuffix = ".backup";
    private const string FileNameTimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    /// <summary>How soon a backup of a schedule is tried again that could not be taken.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(1);

    public static CliCommand Create()
    {
        var path = new Argument<string>("path")
        {
            Description =
                "A file, which takes the place of the one before once it is whole; a directory, where each backup is named by its time; or - for standard output.",
            HelpName = "FILE|DIR",
            CustomParser = CliOptions.CreateValidatingParser(static text =>
                text is { Length: > 0 } ? null : "FILE|DIR is empty"
            ),
        };
        var every = DurationOption.ForBackupInterval("Goes on, and takes one so often.");
        var keep = CliOptions.IntegerOption(
            "--keep",
            "How many stay in the directory; older ones are removed once a new one is whole.",
            1,
            100_000
        );
        var servers = ServerOption.Create();
        var command = new CliCommand(
            "backup",
            "Writes all that the cluster holds to a file, while it serves.",
            "ordo backup ordo.backup",
            "ordo backup /var/backups/ordo/ --every 1d --keep 14",
            "ordo backup - | ssh vault 'cat > ordo.backup'"
        )
        {
            path,
            every,
            keep,
            servers,
        };
        command.SetAction(
            async (parsed, _) =>
            {
                var (destination, interval, keepCount) = (
                    parsed.GetRequiredValue(path),
                    parsed.GetValue(every),
                    (int?)parsed.GetValue(keep)
                );
                var isDirectory =
                    destination != StandardOutputArgument
                    && (Path.EndsInDirectorySeparator(destination) || Directory.Exists(destination));
                if (!isDirectory && (interval ?? keepCount) is not null)
                {
                    throw new CommandException(
                        $"--every and --keep want a directory, such as '{(destination == StandardOutputArgument ? "backups" : destination)}/'.",
                        CommandException.UsageExitCode
                    );
                }

                using var stop = new ShutdownSignals();
                try
                {
                    var job = new BackupOptions(parsed.GetServers(servers), destination, isDirectory, keepCount);
                    await (
                        interval is { } ms
                            ? BackUpPeriodicallyAsync(job, TimeSpan.FromMilliseconds(ms), stop.ShutdownToken)
                            : BackUpAndPruneOldFilesAsync(job, stop.ShutdownToken)
                    );
                }
                catch (OperationCanceledException) when (stop.ShutdownToken.IsCancellationRequested)
                {
                    return parsed.GetValue(every) is null ? CommandException.FailureExitCode : 0;
                }

                return 0;
            }
        );
        return command;
    }

    private sealed record BackupOptions(
        IReadOnlyList<ApiServerAddress> Servers,
        string DestinationPath,
        bool IsDestinationDirectory,
        int? KeepCount
    );

    private static async Task BackUpPeriodicallyAsync(BackupOptions job, TimeSpan interval, CancellationToken stop)
    {
        while (true)
        {
            var wait = interval;
            try
            {
                await BackUpAndPruneOldFilesAsync(job, stop);
            }
            catch (CommandException failure)
            {
                StandardError.WriteLine(failure.Message);
                wait = interval < RetryDelay ? interval : RetryDelay;
            }

            await Task.Delay(wait, stop);
        }
    }

    private static async Task BackUpAndPruneOldFilesAsync(BackupOptions job, CancellationToken stop)
    {
        var file = job.IsDestinationDirectory
            ? Path.Combine(
                job.DestinationPath,
                $"{FileNamePrefix}{DateTime.UtcNow.ToString(FileNameTimeFormat, CultureInfo.InvariantCulture)}{FileNameSuffix}"
            )
            : job.DestinationPath;
        try
        {
            if (file == StandardOutputArgument)
            {
                await using var output = Console.OpenStandardOutput();
                await DownloadAsync(job.Servers, output, stop);
                return;
            }

            await WriteBackupFileAsync(job.Servers, file, stop);
            if (job is { IsDestinationDirectory: true, KeepCount: { } keep })
            {
                Array.ForEach(
                    Directory
                        .GetFiles(job.DestinationPath)
                        .Where(IsGeneratedFileName)
                        .OrderDescending(StringComparer.Ordinal)
                        .Skip(keep)
                        .ToArray(),
                    File.Delete
                );
            }
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or InvalidDataException or TimeoutException)
        {
            throw new CommandException($"No backup was written to '{file}': {failure.Message}");
        }
    }

    private static Task<string?> DownloadAsync(
        IReadOnlyList<ApiServerAddress> servers,
        Stream output,
        CancellationToken stop
    ) => Downloader.DownloadAsync(servers, "a backup", "/v1/cluster/backup", mediaType: null, output, stop);

    /// <summary>What people have named themselves is theirs.</summary>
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

    /// <summary>The file gets its name once it is whole, checked and on the disk.</summary>
    private static async Task WriteBackupFileAsync(
        IReadOnlyList<ApiServerAddress> servers,
        string file,
        CancellationToken stop
    )
    {
        var partial = file + ".partial";
        OwnerOnlyFiles.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(file))!);
        await using var output = OwnerOnlyFiles.CreateFile(partial, overwrite: true); // Nobody else can write it meanwhile.
        try
        {
            await DownloadAsync(servers, output, stop);
            BackupFile.VerifyAndReadClusterId(output);
            output.Flush(flushToDisk: true);
            File.Move(partial, file, overwrite: true);
            Console.Out.WriteLine($"wrote {file}, {output.Length} bytes");
        }
        catch
        {
            File.Delete(partial);
            throw;
        }
    }
}
