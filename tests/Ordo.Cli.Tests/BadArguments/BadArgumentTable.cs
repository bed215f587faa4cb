using System.CommandLine;

namespace Ordo.Cli.Tests.BadArguments;

/// <summary>Gives each argument and option of each command a series of bad values, one at a time.</summary>
/// <remarks>
/// The rows follow from the command tree, so they include every new command. A value may happen to be valid for an
/// option, such as an empty prefix. All addresses are malformed, or belong to the member of the test.
/// </remarks>
/// <param name="server">The API address of that member.</param>
internal sealed class BadArgumentTable(string server)
{
    private static readonly string[] BadValues =
    [
        "",
        "-1",
        "0",
        "9223372036854775807",
        "99999999999999999999d",
        "0026-05-04",
        "9999-12-31",
        "a b=\u202E'",
        new string('x', 5000),
    ];

    private static readonly string[] BadAddresses = ["127.0.0.1:99999", "127.0.0.1:x", "[::1", "https://"];

    /// <summary>These run until they are stopped, or start programs. They get only rows that do not parse.</summary>
    private static readonly string[] LongRunningCommands =
    [
        "up",
        "serve",
        "watch",
        "lock",
        "bench next",
        "demo",
        "lab",
    ];

    public IEnumerable<string[]> CreateRows()
    {
        var globalRows = GlobalOptions.ForClients.SelectMany(option => Vary(["seq", "list"], option));
        return CommandCatalog.Create([]).SelectMany(entry => CreateRows([], entry.Create())).Concat(globalRows);
    }

    private static IEnumerable<string[]> Vary(string[] line, Option option) =>
        option.ValueType == typeof(bool)
            ?
            [
                [.. line, $"{option.Name}=maybe"],
            ]
            :
            [
                [.. line, option.Name],
                .. GetBadValues(option.HelpName).Select(value => Append(line, option, value)),
            ];

    private static string[] Append(string[] line, Option option, string value) => [.. line, option.Name, value];

    private static string[] GetBadValues(string? helpName) =>
        helpName is "URL" || helpName?.Contains("HOST", StringComparison.OrdinalIgnoreCase) is true
            ? BadAddresses
            : BadValues;

    private static bool FailsToParse(string[] row) => Record.Exception(() => OrdoProgram.Parse(row)) is not null;

    private IEnumerable<string[]> CreateRows(string[] parents, Command command)
    {
        string[] path = [.. parents, command.Name];
        var rows = command.Action is null ? [path, [.. path, "unknown"]] : CreateOwnRows(path, command);
        if (LongRunningCommands.Contains(command.Name) || LongRunningCommands.Contains(string.Join(' ', path)))
        {
            rows = rows.Where(FailsToParse);
        }

        return rows.Concat(command.Subcommands.SelectMany(subcommand => CreateRows(path, subcommand)));
    }

    private IEnumerable<string[]> CreateOwnRows(string[] path, Command command)
    {
        string[] arguments = [.. command.Arguments.Select(argument => GetValidValue(path, argument.HelpName))];
        yield return [.. CreateLine(arguments, omitted: null), "--unknown"];
        for (var index = 0; index < arguments.Length; index++)
        {
            foreach (var value in GetBadValues(command.Arguments[index].HelpName))
            {
                yield return CreateLine([.. arguments[..index], value, .. arguments[(index + 1)..]], omitted: null);
            }
        }

        foreach (var row in command.Options.SelectMany(option => Vary(CreateLine(arguments, option), option)))
        {
            yield return row;
        }

        // A valid rest of the line lets the bad value reach the code behind the parser.
        string[] CreateLine(string[] values, Option? omitted)
        {
            string[] line = [.. path, .. values];
            foreach (var option in command.Options.Where(option => option != omitted))
            {
                if (option.Name == "--yes")
                {
                    line = [.. line, option.Name];
                }
                else if (option.Required || option.Name is "--used" or "--data")
                {
                    line = Append(line, option, GetValidValue(path, option.HelpName));
                }
            }

            return line;
        }
    }

    private string GetValidValue(string[] path, string? helpName) =>
        helpName switch
        {
            "HOST" => "127.0.0.1",
            "HOST:PORT" => server,
            "URL" => $"https://{server}",
            "ID" or "N" or "OFFSET" => "7",
            "PERIOD" => "2026",
            "NUMBER" => "B-2026-1",
            "FILE" => "used.csv",
            "PATH" when path[0] == "node" => "/bills",
            _ => "bills",
        };
}
