using System.CommandLine;
using System.CommandLine.Completions;
using Ordo.CommandLine;

namespace Ordo.Cli.Tests;

public sealed class CommandReferenceTests
{
    [Fact]
    public void Command_reference_is_up_to_date()
    {
        string[] blocks =
        [
            "## Options of client commands\n",
            GeneratedFile.FormatTable(["Option", "Description"], GlobalOptions.ForClients.Select(DescribeOption)),
            .. CommandCatalog.Create([]).SelectMany(entry => DescribeCommand(entry.Create(), "## ordo")),
        ];

        GeneratedFile.AssertSectionUpToDate("docs/reference/commands.md", string.Join('\n', blocks));
    }

    private static List<string> DescribeCommand(Command command, string headingPrefix)
    {
        var heading = $"{headingPrefix} {command.Name}";
        List<string> blocks = [$"{heading}\n", $"{GeneratedFile.Escape(command.Description)}\n"];
        string[][] rows =
        [
            .. command.Arguments.Where(argument => !argument.Hidden).Select(DescribeArgument),
            .. command.Options.Where(option => !option.Hidden).Select(DescribeOption),
        ];
        if (rows.Length > 0)
        {
            blocks.Add(GeneratedFile.FormatTable(["Argument or option", "Description"], rows));
        }

        if (command is CliCommand { Examples.Count: > 0, Action: not null } runnable)
        {
            blocks.Add($"```text\n{string.Join('\n', runnable.Examples)}\n```\n");
        }

        foreach (var subcommand in command.Subcommands.Where(subcommand => !subcommand.Hidden))
        {
            blocks.AddRange(DescribeCommand(subcommand, $"#{heading}"));
        }

        return blocks;
    }

    private static string[] DescribeArgument(Argument argument)
    {
        var name = argument.HelpName ?? argument.Name;
        var usage = argument.Arity.MinimumNumberOfValues == 0 ? $"[{name}]" : name;
        return [$"`{usage}`", GeneratedFile.Escape(argument.Description)];
    }

    private static string[] DescribeOption(Option option)
    {
        var takesValue = option.ValueType != typeof(bool);
        var usage = takesValue ? $"{option.Name} {option.HelpName ?? FormatChoices(option)}" : option.Name;
        var note = option switch
        {
            { Required: true } => " Required.",

            // An absolute path, such as that of the temporary directory, depends on the machine.
            { HasDefaultValue: true } when takesValue && !Path.IsPathRooted($"{option.GetDefaultValue()}") =>
                $" Default: {option.GetDefaultValue()}.",
            _ => "",
        };
        return [$"`{usage}`", GeneratedFile.Escape(option.Description + note)];
    }

    private static string FormatChoices(Option option) =>
        string.Join('|', option.GetCompletions(CompletionContext.Empty).Select(choice => choice.Label));
}
