using System.CommandLine;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Resume;

/// <summary>The option <c>--voids</c> of a resume.</summary>
internal static class VoidFiles
{
    public static Option<string[]> CreateOption() =>
        new("--voids")
        {
            Description =
                "A file from 'ordo seq export-voids' or 'ordo restore --export-newer'. The counters continue after "
                + "its numbers too, and its voids are repeated. Can be repeated.",
            HelpName = "FILE",
        };

    /// <exception cref="CommandException">A file cannot be read. The message names it.</exception>
    public static async Task<List<VoidExport>> ReadAsync(IEnumerable<string> paths)
    {
        List<VoidExport> exports = [];
        foreach (var path in paths)
        {
            try
            {
                await using var file = File.OpenRead(path);
                exports.Add(await VoidExport.ReadAsync(file));
            }
            catch (Exception failure)
                when (failure is IOException or UnauthorizedAccessException or InvalidDataException or ArgumentException
                )
            {
                throw new CommandException($"'{path}' cannot be read: {failure.Message}");
            }
        }

        return exports;
    }
}
