using System.CommandLine;
using System.CommandLine.Parsing;
using Ordo.CommandLine;

namespace Ordo.Cli.Tests;

/// <summary>Tests the help, and the errors that the parser reports before a command runs.</summary>
public sealed class UsageTests
{
    [Theory]
    [InlineData("is missing", new string[0])]
    [InlineData("'NAME' missing", "next")]
    [InlineData("'--cuont'", "next", "invoices", "--cuont", "3")]
    [InlineData("--count must be 1 to 100000, not '0'", "next", "invoices", "--count", "0")]
    [InlineData("1 to 200 characters", "next", "in voices")]
    [InlineData("visible ASCII", "next", "invoices", "--key", "ä")]
    [InlineData("must be 1 to 200 characters", "seq", "show", "a/b")]
    [InlineData("--set must be KEY=VALUE, not 'bla'", "serve", "--set", "bla")]
    [InlineData("no 'ordo seq rename'", "seq", "rename", "a", "b")]
    [InlineData("--key-retention must be 1s to 30d", "seq", "set", "invoices", "--key-retention", "31d")]
    [InlineData("--max-age must be 1s to 36500d", "topic", "create", "news", "--max-age", "long")]
    [InlineData("Unknown option '-json'", "next", "-json")]
    [InlineData("Unknown option '--jsno'", "topic", "publish", "news", "--jsno")]
    [InlineData("Unknown option '--jsno'", "backup", "--jsno")]
    [InlineData("Unknown option '--nowait'", "lock", "job", "--nowait", "--", "true")]
    [InlineData("--since must be a time", "topic", "read", "news", "--since", "yesterday")]
    [InlineData("--hold-at-least must be", "lock", "job", "--hold-at-least", "31d", "--", "true")]
    [InlineData("--ttl must be 1s to 1h", "lock", "job", "--ttl", "2h", "--", "true")]
    [InlineData("--max-holders must be 1 to 1000", "lock", "job", "--max-holders", "0", "--", "true")]
    [InlineData("either the document number or --id", "seq", "void", "a", "--reason", "x")]
    [InlineData("either the document number or --id", "seq", "void", "a", "1", "--id", "1", "--reason", "x")]
    [InlineData("--from-period requires --format", "seq", "set", "a", "--key-retention", "1d", "--from-period", "2027")]
    [InlineData("1 to 200 characters", "lock", "get", "a job")]
    [InlineData("ID must be 1 or more, not 'job'", "lease", "revoke", "job")]
    [InlineData("--fence must be NAME=TOKEN", "next", "invoices", "--fence", "")]
    [InlineData("--fence must be NAME=TOKEN", "topic", "publish", "news", "--fence", "job=0")]
    [InlineData("ORDO_FENCE", "consumer", "ack", "news", "mailer", "1.1", "--fence", "42")]
    [InlineData("--fence requires --ack", "consumer", "fetch", "news", "mailer", "--fence", "job=1")]
    [InlineData("Invalid path '/app/'", "node", "create", "/app/")]
    [InlineData("Unknown option '--parnets'", "node", "create", "/app", "--parnets")]
    [InlineData("cannot be combined", "node", "rm", "/app", "--recursive", "--yes", "--expected-version", "1")]
    [InlineData("--step must be 1 to 1000000000", "seq", "create", "invoices", "--step", "-1")]
    [InlineData("--members must be 1 to 9, not '10'", "up", "--members", "10")]
    [InlineData("command is missing", "bench")]
    [InlineData(
        "--callers must be numbers from 1 to 65536, such as 1,64,256, not '1,x'",
        "bench",
        "next",
        "--callers",
        "1,x"
    )]
    [InlineData("--callers must be", "bench", "next", "--callers", "0")]
    [InlineData("--duration must be 100ms to 10m", "bench", "next", "--duration", "x")]
    [InlineData("cannot be combined with --server", "bench", "next", "--members", "3", "--server", "7410")]
    [InlineData("--sekunden", "bench", "next", "--sekunden", "1")]
    [InlineData("--kills must be 0 to 1000, not 'many'", "demo", "--kills", "many")]
    [InlineData("--interval must be 100ms to 10m", "demo", "--interval", "0")]
    [InlineData("'bash|zsh' missing", "completion")]
    [InlineData("The shell must be bash or zsh, not 'fish'", "completion", "fish")]
    [InlineData("cannot be combined", "next", "a", "--preview", "--key", "k")]
    [InlineData("requires --csv", "seq", "register", "a", "--bom")]
    [InlineData("--period is empty", "seq", "register", "tickets", "--period", "")]
    [InlineData("--through", "seq", "trim", "a", "--yes")]
    [InlineData("--through is empty", "seq", "trim", "a", "--through", "", "--yes")]
    [InlineData("--used FILE", "seq", "resume", "--yes")]
    [InlineData("--used FILE", "seq", "resume", "--all", "--yes")]
    [InlineData("--used is empty", "seq", "resume", "--all", "--used", "")]
    [InlineData("--skip requires --all", "seq", "resume", "--used", "used.csv", "--skip", "5")]
    [InlineData("--after", "seq", "advance", "tickets")]
    [InlineData("A reason must be", "seq", "advance", "tickets", "--after", "5", "--reason", " ")]
    [InlineData("A reference must be", "next", "invoices", "--reference", "")]
    [InlineData("--since must be a time", "audit", "--since", "yesterday")]
    [InlineData("without a unit, not '20MB'", "topic", "create", "news", "--max-bytes", "20MB")]
    [InlineData("--used is empty", "seq", "check", "tickets", "--used", "")]
    [InlineData("FILE|DIR is empty", "backup", "")]
    [InlineData("there is no 'ordo seq typo'", "help", "seq", "typo")]
    public void Invalid_arguments_are_a_usage_error(string expectedError, params string[] arguments)
    {
        var failure = Assert.Throws<CommandException>(() => OrdoProgram.Parse(arguments));

        // The parser names the root command after the running program.
        var message = failure.Message.Replace(RootCommand.ExecutableName, "ordo", StringComparison.Ordinal);
        Assert.Equal(2, failure.ExitCode);
        Assert.Contains(expectedError, message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("seq", "create get list update delete")]
    [InlineData("topic", "create get list update delete watch")]
    [InlineData("consumer", "create get list update delete watch")]
    [InlineData("node", "create get list update delete watch")]
    [InlineData("user", "create get list update delete")]
    [InlineData("context", "create get list update delete")]
    [InlineData("lease", "get list revoke")]
    [InlineData("lock", "get list watch")]
    public void Resource_has_the_standard_subcommands_with_their_aliases(string resource, string subcommands)
    {
        var aliases = new Dictionary<string, string>
        {
            ["get"] = "show",
            ["list"] = "ls",
            ["update"] = "set",
            ["delete"] = "rm",
        };
        foreach (var subcommand in subcommands.Split(' '))
        {
            var parsed = OrdoProgram.Parse([resource, aliases.GetValueOrDefault(subcommand, subcommand), "--help"]);
            Assert.Equal(subcommand, parsed.CommandResult.Command.Name);
        }
    }

    [Theory]
    [InlineData("sequence", "seq")]
    [InlineData("tree", "node")]
    public void Resource_has_an_alias(string alias, string resource) =>
        Assert.Equal(GetHelp($"{resource} list --help"), GetHelp($"{alias} ls --help"));

    [Theory]
    [InlineData("lock ls", "list")]
    [InlineData("lock get ls", "get", "ls")]
    [InlineData("lock ls -- ls -l", "lock", "ls", "ls", "-l")]
    [InlineData("lock get --ttl 5s -- watch", "lock", "get", "watch")]
    public void Subcommand_is_the_name_of_a_lock_if_a_command_follows(
        string line,
        string command,
        params string[] arguments
    )
    {
        var result = OrdoProgram.Parse(line.Split(' ')).CommandResult;

        var tokens = result.Children.OfType<ArgumentResult>().SelectMany(argument => argument.Tokens);
        Assert.Equal(command, result.Command.Name);
        Assert.Equal(arguments, tokens.Select(token => token.Value));
    }

    [Fact]
    public void Help_is_also_a_command() => Assert.Equal(GetHelp("seq void --help"), GetHelp("help seq void"));

    [Theory]
    [InlineData("lock get")]
    [InlineData("lock delete-reservations")]
    [InlineData("backup verify")]
    public void Help_omits_the_arguments_of_the_parent_command(string command)
    {
        var help = GetHelp($"{command} --help");

        var usage = help[Array.IndexOf(help, "Usage:") + 1];
        Assert.Contains($" {command} ", usage, StringComparison.Ordinal);
        Assert.Single(help, line => line.TrimStart().StartsWith('<'));
    }

    [Theory]
    [InlineData("cluster recover", false)]
    [InlineData("cluster configure", false)]
    [InlineData("cluster terminate", false)]
    [InlineData("backup verify", false)]
    [InlineData("backup", true)]
    [InlineData("cluster status", true)]
    public void Help_lists_connection_options_only_if_the_command_connects(string command, bool connects)
    {
        var firstWords = GetHelp($"{command} --help").Select(line => line.TrimStart().Split(' ')[0]).ToList();

        Assert.Equal(connects, firstWords.Contains("--server"));
        Assert.Contains("--json", firstWords);
    }

    private static string[] GetHelp(string commandLine)
    {
        using var output = new StringWriter();
        var parsed = OrdoProgram.Parse(commandLine.Split(' '));
        Assert.Equal(0, parsed.Invoke(new InvocationConfiguration { Output = output }));
        return output.ToString().Split(Environment.NewLine);
    }
}
