using System.CommandLine;
using Ordo.Cli.Commands;
using Ordo.CommandLine;
using Ordo.Server.Features;

namespace Ordo.Cli.Files;

/// <summary>Opens a file of the numbers in use for a command.</summary>
internal static class NumberFileInput
{
    public const string StandardInput = "-";

    public static Option<string> CreateColumnOption() =>
        CommonOptions.Text(
            "--column",
            "NAME",
            "The column that has the numbers, by its title or by its position from 1. By default, Ordo finds it."
        );

    /// <summary>Returns the rows that the function reads from a file or from standard input.</summary>
    /// <exception cref="CommandException">The file cannot be read. The message names it.</exception>
    public static IEnumerable<NumberRow> Read(string path, Func<Stream, IEnumerable<NumberRow>> read)
    {
        using var input = Open(path);
        using var rows = read(input).WithProgress().GetEnumerator();
        while (Try(path, rows.MoveNext))
        {
            yield return rows.Current;
        }
    }

    public static Stream Open(string path) =>
        path == StandardInput ? Console.OpenStandardInput() : Try(path, () => File.OpenRead(path));

    /// <summary>Runs a step that can find the file unreadable, and names the file in its error.</summary>
    public static T Try<T>(string path, Func<T> action)
    {
        try
        {
            return action();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or NumberFileException)
        {
            var name = path == StandardInput ? "Standard input" : $"'{path}'";
            throw new CommandException($"{name} cannot be read: {failure.Message}");
        }
    }
}
