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
    private const string Standard = "-";
    private const string Prefix = "ordo-";
    private const string Suffix = ".backup";
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    /// <summary>How soon a backup of a schedule is tried again that could not be taken.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMinutes(1);

    public static Verb Create()
    {
        var path = new Argument<string>("path")
        {
            Description =
                "A file, which takes the place of the one before once it is whole; a directory, where each backup is named by its time; or - for standard output.",
            HelpName = "FILE|DIR",
            CustomParser = VerbOptions.Checked(static text => text is { Length: > 0 } ? null : "FILE|DIR is empty"),
        };
        var every = KeptFor.OfSchedule("Goes on, and takes one so often.");
        var keep = VerbOptions.Number(
            "--keep",
            "How many stay in the directory; older ones are removed once a new one is whole.",
            1,
            100_000
        );
        var servers = ServerOption.Create();
        var verb = new Verb(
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
        verb.SetAction(
            async (parsed, _) =>
            {
                var (to, interval, most) = (
                    parsed.GetRequiredValue(path),
                    parsed.GetValue(every),
                    (int?)parsed.GetValue(keep)
                );
                var isDirectory = to != Standard && (Path.EndsInDirectorySeparator(to) || Directory.Exists(to));
                if (!isDirectory && (interval ?? most) is not null)
                {
                    throw new CommandException(
                        $"--every and --keep want a directory, such as '{(to == Standard ? "backups" : to)}/'.",
                        CommandException.Usage
                    );
                }

                using var stop = new StopSignals();
                try
                {
                    var job = new Job(parsed.ServersOf(servers), to, isDirectory, most);
                    await (
                        interval is { } ms
                            ? RepeatAsync(job, TimeSpan.FromMilliseconds(ms), stop.Token)
                            : TakeAsync(job, stop.Token)
                    );
                }
                catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
                {
                    return parsed.GetValue(every) is null ? CommandException.Failed : 0;
                }

                return 0;
            }
        );
        return verb;
    }

    private sealed record Job(IReadOnlyList<ApiServer> Servers, string Path, bool IsDirectory, int? Keep);

    private static async Task RepeatAsync(Job job, TimeSpan every, CancellationToken stop)
    {
        while (true)
        {
            var wait = every;
            try
            {
                await TakeAsync(job, stop);
            }
            catch (CommandException failure)
            {
                ErrorLine.Tell(failure.Message);
                wait = every < RetryAfter ? every : RetryAfter;
            }

            await Task.Delay(wait, stop);
        }
    }

    private static async Task TakeAsync(Job job, CancellationToken stop)
    {
        var file = job.IsDirectory
            ? Path.Combine(
                job.Path,
                $"{Prefix}{DateTime.UtcNow.ToString(TimeFormat, CultureInfo.InvariantCulture)}{Suffix}"
            )
            : job.Path;
        try
        {
            if (file == Standard)
            {
                await using var output = Console.OpenStandardOutput();
                await LoadAsync(job.Servers, output, stop);
                return;
            }

            await WriteAsync(job.Servers, file, stop);
            if (job is { IsDirectory: true, Keep: { } keep })
            {
                Array.ForEach(
                    Directory
                        .GetFiles(job.Path)
                        .Where(IsOfSchedule)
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

    private static Task<string?> LoadAsync(IReadOnlyList<ApiServer> servers, Stream output, CancellationToken stop) =>
        Download.LoadAsync(servers, "a backup", "/v1/cluster/backup", type: null, output, stop);

    /// <summary>What people have named themselves is theirs.</summary>
    private static bool IsOfSchedule(string path) =>
        Path.GetFileName(path) is var name
        && name.StartsWith(Prefix, StringComparison.Ordinal)
        && name.EndsWith(Suffix, StringComparison.Ordinal)
        && DateTime.TryParseExact(
            name[Prefix.Length..^Suffix.Length],
            TimeFormat,
            CultureInfo.InvariantCulture,
            DateTimeStyles.None,
            out _
        );

    /// <summary>The file gets its name once it is whole, checked and on the disk.</summary>
    private static async Task WriteAsync(IReadOnlyList<ApiServer> servers, string file, CancellationToken stop)
    {
        var partial = file + ".partial";
        OwnerOnly.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(file))!);
        await using var output = OwnerOnly.CreateFile(partial, overwrite: true); // Nobody else can write it meanwhile.
        try
        {
            await LoadAsync(servers, output, stop);
            BackupFile.Check(output);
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
