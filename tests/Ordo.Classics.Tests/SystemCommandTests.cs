namespace Ordo.Classics.Tests;

/// <summary>Tests the command <c>ordo classic</c>.</summary>
public sealed class SystemCommandTests
{
    [Fact]
    public void Each_system_has_a_subcommand_with_a_client_command()
    {
        var command = SystemCommand.Create();
        Assert.Equal("classic", command.Name);
        Assert.Equal(
            ["sequencer", "primary", "files", "raft"],
            command.Subcommands.Select(subcommand => subcommand.Name)
        );
        Assert.All(command.Subcommands, subcommand =>
            Assert.Contains("client", subcommand.Subcommands.Select(client => client.Name))
        );
    }

    [Theory]
    [InlineData("raft x", "ID must be 0 to 2147483647, not 'x'")]
    [InlineData("primary server 0", "N must be 1 to 25, not '0'")]
    [InlineData("primary client localhost x", "PORT must be 1 to 65535, not 'x'")]
    [InlineData("files client localhost 65536", "PORT must be 1 to 65535, not '65536'")]
    public void Invalid_number_is_reported_in_one_line(string arguments, string expectedError) =>
        Assert.Equal(expectedError, Assert.Single(SystemCommand.Create().Parse(arguments).Errors).Message);
}
