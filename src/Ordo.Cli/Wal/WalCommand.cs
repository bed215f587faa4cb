using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Storage;

namespace Ordo.Cli.Wal;

/// <summary>
/// <c>ordo wal DIR|FILE</c>: prints the log of a member. It only reads, so the member may be running.
/// </summary>
internal static class WalCommand
{
    private const string InvalidPathHint = "Give the directory of one member's data, such as ordo-data/member-1.";

    public static CliCommand Create()
    {
        var path = new Argument<string>("path")
        {
            Description = "The data directory of a member, or one of its log files.",
            HelpName = "PATH",
        };
        var command = new CliCommand(
            "wal",
            "Prints the write-ahead log of a member without changing it.",
            "ordo wal ordo-data/member-1",
            "ordo wal ordo-data/member-1/wal-0000000000000001.log | head"
        )
        {
            path,
        };
        command.SetAction(parsed => PrintLog(parsed.GetRequiredValue(path)));
        return command;
    }

    private static int PrintLog(string path)
    {
        var file = File.Exists(path) ? Path.GetFileName(path) : null;
        var directory = file is null ? path : Path.GetDirectoryName(Path.GetFullPath(path))!;
        if (!Directory.Exists(directory))
        {
            throw new CommandException($"There is no '{path}'. {InvalidPathHint}");
        }

        using var output = StandardOutput.OpenBuffered();
        var writer = new WalPrinter(output);
        var hasItems = false;
        var items = LogInspector
            .Read(new PosixDisk(directory))
            .Where(item => file is null || item.FileName == file || item is LogErrorItem);
        foreach (var item in items)
        {
            hasItems = true;
            writer.Write(item);
            if (item is LogErrorItem problem)
            {
                output.Flush();
                throw new CommandException(problem.Error.Message);
            }
        }

        return hasItems ? 0 : throw new CommandException($"There is no log in '{path}'. {InvalidPathHint}");
    }
}
