using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Ordo.CommandLine;

namespace Ordo.Cli;

/// <summary>
/// Prints the help of <c>ordo</c> itself with the commands in groups, and the standard help otherwise.
/// </summary>
internal sealed class GroupedHelpAction(HelpAction standardHelp, IReadOnlyList<CatalogEntry> catalog)
    : SynchronousCommandLineAction
{
    public override int Invoke(ParseResult parseResult)
    {
        if (parseResult.CommandResult.Command is not RootCommand root)
        {
            HideUnusedSymbols(parseResult);
            return standardHelp.Invoke(parseResult);
        }

        var output = parseResult.InvocationConfiguration.Output;
        output.WriteLine(root.Description);
        output.WriteLine();
        output.WriteLine("Usage:");
        output.WriteLine($"  {root.Name} [options] COMMAND");
        foreach (var group in catalog.GroupBy(entry => entry.Group))
        {
            WriteSection(output, group.Key, [.. group.Select(entry => (entry.Name, entry.Create().Description))]);
        }

        WriteSection(
            output,
            "Global options",
            [.. root.Options.Select(option => ($"{option.Name} {option.HelpName}", option.Description))]
        );
        output.WriteLine();
        output.WriteLine("Exit codes: 1 other failure, 2 usage error, 3 rejected, 4 unavailable, 5 outcome unknown.");
        output.WriteLine(
            $"Run '{root.Name} help COMMAND' for details and examples, or '{root.Name} up' to start a cluster."
        );
        return 0;
    }

    /// <summary>The standard help would list the arguments of all parent commands, and every global option.</summary>
    private static void HideUnusedSymbols(ParseResult parsed)
    {
        if (parsed.CommandResult.Parent is CommandResult parent)
        {
            foreach (var argument in parent.Command.Arguments)
            {
                argument.Hidden = true;
            }
        }

        if (parsed.CommandResult.Command is CliCommand { IsOffline: true })
        {
            // These options are static, so hiding them would affect other root commands.
            foreach (var option in GlobalOptions.ForClients.Except([GlobalOptions.Json]))
            {
                parsed.RootCommandResult.Command.Options.Remove(option);
            }
        }
    }

    private static void WriteSection(TextWriter output, string title, List<(string Name, string? Description)> rows)
    {
        var width = Math.Max(10, rows.Max(row => row.Name.Length));
        output.WriteLine();
        output.WriteLine($"{title}:");
        foreach (var (name, description) in rows)
        {
            var firstSentence = description?.Split(". ")[0].TrimEnd('.');
            output.WriteLine($"  {name.PadRight(width)}  {firstSentence}.");
        }
    }
}
