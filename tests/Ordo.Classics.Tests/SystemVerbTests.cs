namespace Ordo.Classics.Tests;

/// <summary>The verb of the system.</summary>
public sealed class SystemVerbTests
{
    [Fact]
    public void The_verb_has_a_verb_for_each_system_and_each_has_its_client()
    {
        var verb = SystemVerb.Create();
        Assert.Equal("classic", verb.Name);
        Assert.Equal(["sequencer", "primary", "files", "raft"], verb.Subcommands.Select(inner => inner.Name));
        Assert.All(verb.Subcommands, inner =>
            Assert.Contains("client", inner.Subcommands.Select(client => client.Name))
        );
    }

    [Theory]
    [InlineData("raft x", "ID must be 0 to 2147483647, not 'x'")]
    [InlineData("primary server 0", "N must be 1 to 25, not '0'")]
    [InlineData("primary client localhost x", "PORT must be 1 to 65535, not 'x'")]
    [InlineData("files client localhost 65536", "PORT must be 1 to 65535, not '65536'")]
    public void A_wrong_number_is_one_line(string arguments, string line) =>
        Assert.Equal(line, Assert.Single(SystemVerb.Create().Parse(arguments).Errors).Message);
}
