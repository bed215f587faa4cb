using Ordo.Cli.Clients;
using Ordo.Cli.Contexts;
using Ordo.CommandLine;

namespace Ordo.Cli.Tests.Clients;

public sealed class ConnectionResolverTests
{
    private static readonly ContextFile Contexts = new(
        new()
        {
            ["prod"] = new("https://prod:1,2", "prod-token"),
            ["test"] = new("test:1"),
            ["mixed"] = new("https://a:1,b:2", "mixed-token"),
            ["open"] = new("a:1", "open-token", AllowInsecureToken: true),
        },
        Current: "prod"
    );

    [Fact]
    public void Named_context_rejects_an_address_that_it_does_not_list() =>
        Assert.Throws<CommandException>(() =>
            ConnectionResolver.Resolve(new CliContext("http://prod:1"), "prod", _ => null, Contexts)
        );

    [Fact]
    public void Variable_names_a_token_file_and_conflicts_with_a_token()
    {
        using var folder = new TemporaryFolder();
        var path = Path.Combine(folder.Path, "token");
        File.WriteAllText(path, "mine\n");
        Dictionary<string, string> variables = new() { [ConnectionResolver.TokenFileVariable] = path };

        var connection = ConnectionResolver.Resolve(new CliContext(), null, variables.GetValueOrDefault, Contexts);

        Assert.Equal(("mine", path), (connection.Token, connection.TokenFile));
        variables[ConnectionResolver.TokenVariable] = "other";
        Assert.Throws<CommandException>(() =>
            ConnectionResolver.Resolve(new CliContext(), null, variables.GetValueOrDefault, Contexts)
        );
    }

    [Fact]
    public void Token_for_another_machine_without_TLS_is_a_usage_error()
    {
        var failure = Assert.Throws<CommandException>(() =>
            ConnectionResolver.Resolve(new CliContext("other:1", "mine"), null, _ => null, Contexts)
        );

        Assert.Equal(CommandException.UsageExitCode, failure.ExitCode);
        Assert.Contains("--allow-insecure-token", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, null, "", "https://prod:1 prod-token")]
    [InlineData("https://prod:2", null, "", "https://prod:2 prod-token")]
    [InlineData("prod:2", null, "", "http://prod:2 ")] // The saved token must not be sent without TLS.
    [InlineData("https://prod:1,other:1", null, "", "https://prod:1 ")]
    [InlineData(null, null, "ORDO_SERVER=other:1", "http://other:1 ")]
    [InlineData("localhost:1", null, "ORDO_SERVER=other:1 ORDO_TOKEN=mine", "http://localhost:1 mine")]
    [InlineData("a:1", null, "ORDO_TOKEN=mine ORDO_ALLOW_INSECURE_TOKEN=true", "http://a:1 mine")]
    [InlineData("http://a:1", null, "ORDO_TOKEN=mine ORDO_CA=ca.pem", "https://a:1 mine")]
    [InlineData("a:1,https://b:2", null, "ORDO_TOKEN=mine", "https://a:1 mine")]
    [InlineData("https://7410", null, "", "https://127.0.0.1:7410 ")]
    [InlineData("b:2", "mixed", "", "https://b:2 mixed-token")]
    [InlineData("https://b:2", "mixed", "", "https://b:2 mixed-token")]
    [InlineData(null, "open", "", "http://a:1 open-token")]
    [InlineData(null, null, "ORDO_TOKEN=mine", "https://prod:1 mine")]
    [InlineData(null, null, "ORDO_CONTEXT=test ORDO_SERVER=other:1 ORDO_TOKEN=mine", "http://test:1 ")]
    [InlineData(null, "test", "ORDO_SERVER=other:1 ORDO_TOKEN=mine", "http://test:1 ")]
    public void Server_and_token_follow_the_documented_precedence(
        string? server,
        string? context,
        string environment,
        string expected
    )
    {
        var variables = environment
            .Split(' ')
            .Select(entry => entry.Split('='))
            .ToDictionary(pair => pair[0], pair => pair[^1]);

        var connection = ConnectionResolver.Resolve(
            new CliContext(server),
            context,
            variables.GetValueOrDefault,
            Contexts
        );

        Assert.Equal(expected, $"{connection.Servers[0].Url} {connection.Token}");
    }
}
