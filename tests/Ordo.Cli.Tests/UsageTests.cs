using System.CommandLine;
using Ordo.CommandLine;

namespace Ordo.Cli.Tests;

/// <summary>Tests the help, and the errors that the parser reports before a command runs.</summary>
public sealed class UsageTests
{
    public static TheoryData<string> Commands =>
        [
            "up",
            "serve",
            "next",
            "client",
            "context",
            "context add",
            "context use",
            "context ls",
            "context rm",
            "cluster health",
            "cluster settings",
            "access whoami",
            "backup verify",
            "seq",
            "seq ls",
            "seq create",
            "seq show",
            "seq set",
            "seq advance",
            "seq resume",
            "seq rm",
            "seq register",
            "seq void",
            "seq close",
            "seq archive",
            "seq check",
            "topic",
            "topic ls",
            "topic create",
            "topic show",
            "topic set",
            "topic rm",
            "topic publish",
            "topic read",
            "topic skip",
            "topic trim",
            "consumer",
            "consumer create",
            "consumer get",
            "consumer list",
            "consumer update",
            "consumer delete",
            "consumer ack",
            "consumer replay",
            "lock",
            "locks",
            "lease",
            "lease list",
            "lease revoke",
            "tree",
            "tree ls",
            "tree get",
            "tree set",
            "tree create",
            "tree rm",
            "tree watch",
            "cluster",
            "cluster status",
            "wal",
            "bench",
            "bench next",
            "demo",
            "completion",
        ];

    [Theory]
    [InlineData("is missing", new string[0])]
    [InlineData("'NAME' missing", "next")]
    [InlineData("'--cuont'", "next", "invoices", "--cuont", "3")]
    [InlineData("--count must be 1 to 100000, not '0'", "next", "invoices", "--count", "0")]
    [InlineData("1 to 200 characters", "next", "in voices")]
    [InlineData("visible ASCII", "next", "invoices", "--key", "ä")]
    [InlineData("cannot be used in a URL", "next", ".")]
    [InlineData("cannot be used in a URL", "seq", "show", "..")]
    [InlineData("--set must be KEY=VALUE, not 'bla'", "serve", "--set", "bla")]
    [InlineData("no 'ordo seq rename'", "seq", "rename", "a", "b")]
    [InlineData("--key-retention must be 1 second to 30 days", "seq", "set", "invoices", "--key-retention", "31d")]
    [InlineData(
        "--max-age must be 1 second to 36500 days, or 0 for no limit",
        "topic",
        "create",
        "news",
        "--max-age",
        "long"
    )]
    [InlineData("OFFSET must be 1 or more, not '0'", "topic", "skip", "news", "0")]
    [InlineData("Unknown option '-json'", "next", "-json")]
    [InlineData("Unknown option '--jsno'", "topic", "publish", "news", "--jsno")]
    [InlineData("Unknown option '--jsno'", "backup", "--jsno")]
    [InlineData("Unknown option '--nowait'", "lock", "job", "--nowait", "--", "true")]
    [InlineData("--since must be a time", "topic", "read", "news", "--since", "yesterday")]
    [InlineData("--hold-at-least must be", "lock", "job", "--hold-at-least", "31d", "--", "true")]
    [InlineData("--ttl must be 1 second to 1 hour", "lock", "job", "--ttl", "2h", "--", "true")]
    [InlineData("--limit must be 1 to 1000", "lock", "job", "--limit", "0", "--", "true")]
    [InlineData("either the formatted number or --id", "seq", "void", "a", "--reason", "x")]
    [InlineData("either the formatted number or --id", "seq", "void", "a", "1", "--id", "1", "--reason", "x")]
    [InlineData("--from-period requires --format", "seq", "set", "a", "--key-retention", "1d", "--from-period", "2027")]
    [InlineData("1 to 200 characters", "locks", "a job")]
    [InlineData("ID must be 1 or more, not 'job'", "lease", "revoke", "job")]
    [InlineData("--fence must be NAME=TOKEN", "next", "invoices", "--fence", "")]
    [InlineData("--fence must be NAME=TOKEN", "topic", "publish", "news", "--fence", "job=0")]
    [InlineData("Invalid path '/app/'", "tree", "create", "/app/")]
    [InlineData("Unknown option '--parnets'", "tree", "create", "/app", "--parnets")]
    [InlineData("cannot be combined with --ttl", "tree", "create", "/app", "--container", "--ttl", "1h")]
    [InlineData("cannot be combined", "tree", "rm", "/app", "--recursive", "--yes", "--expect-version", "1")]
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
    [InlineData("--seconds must be 0.1 to 600 seconds, not 'x'", "bench", "next", "--seconds", "x")]
    [InlineData("cannot be combined with --server", "bench", "next", "--members", "3", "--server", "7410")]
    [InlineData("--sekunden", "bench", "next", "--sekunden", "1")]
    [InlineData("--kills must be 0 to 1000, not 'many'", "demo", "--kills", "many")]
    [InlineData("--seconds must be 0.1 to 600 seconds, not '0'", "demo", "--seconds", "0")]
    [InlineData("'bash|zsh|pwsh' missing", "completion")]
    [InlineData("The shell must be bash or zsh or pwsh, not 'fish'", "completion", "fish")]
    [InlineData("--key cannot be combined with --watch", "next", "invoices", "--watch", "--key", "k")]
    [InlineData("--interval requires --watch", "next", "invoices", "--interval", "1")]
    [InlineData("--interval must be 0 to 3600 seconds, not '-1'", "next", "invoices", "--watch", "--interval", "-1")]
    [InlineData("cannot be combined", "next", "a", "--preview", "--key", "k")]
    [InlineData("require --csv", "seq", "register", "a", "--bom")]
    [InlineData("--archive is empty", "seq", "register", "tickets", "--archive", "")]
    [InlineData("--period is empty", "seq", "register", "tickets", "--archive", "x", "--period", "")]
    [InlineData("select the sequences", "seq", "archive", "--to", "x")]
    [InlineData("select the sequences", "seq", "archive", "a", "--all", "--to", "x")]
    [InlineData("select the sequences", "seq", "archive", "--prefix", "a", "--all", "--to", "x")]
    [InlineData("--prefix is empty", "seq", "archive", "--prefix", "", "--to", "x")]
    [InlineData("A sequence name must be", "seq", "archive", "a", "", "--to", "x")]
    [InlineData("--to", "seq", "archive", "--all")]
    [InlineData("--to is empty", "seq", "archive", "--all", "--to", "")]
    [InlineData("such as 30d, not '2026'", "seq", "archive", "--all", "--to", "x", "--close-before", "2026")]
    [InlineData("such as 30d, not ''", "seq", "archive", "--all", "--to", "x", "--close-before", "")]
    [InlineData("is in the future", "seq", "archive", "--all", "--to", "x", "--close-before", "2999-01-01")]
    [InlineData("--used FILE", "seq", "resume", "--yes")]
    [InlineData("--used is empty", "seq", "resume", "--all", "--used", "")]
    [InlineData("--skip requires --all", "seq", "resume", "--used", "used.csv", "--skip", "5")]
    [InlineData("--after", "seq", "advance", "tickets")]
    [InlineData("--issued is empty", "seq", "check", "tickets", "--issued", "")]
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
    [MemberData(nameof(Commands))]
    public void Command_has_help_with_an_example(string command)
    {
        var examples = GetHelp($"{command} --help").SkipWhile(line => line != "Examples:");

        Assert.Contains(examples, line => line.StartsWith($"  ordo {command}", StringComparison.Ordinal));
    }

    [Fact]
    public void Help_groups_the_commands_and_is_also_a_command()
    {
        var headings = GetHelp("help").Where(line => line.EndsWith(':'));

        Assert.Equal(["Usage:", "Data:", "Operations:", "Tools:"], headings.Take(4));
        Assert.Equal(GetHelp("seq void --help"), GetHelp("help seq void"));
    }

    private static string[] GetHelp(string commandLine)
    {
        using var output = new StringWriter();
        var parsed = OrdoProgram.Parse(commandLine.Split(' '));
        Assert.Equal(0, parsed.Invoke(new InvocationConfiguration { Output = output }));
        return output.ToString().Split(Environment.NewLine);
    }
}
