namespace Ordo.Workers.Tests;

public sealed class SystemCommandTests
{
    [Fact]
    public void Work_command_has_all_subcommands()
    {
        var command = SystemCommand.Create();
        Assert.Equal("work", command.Name);
        Assert.Equal(
            ["tcp", "tcp-client", "grpc", "grpc-client", "zmq"],
            command.Subcommands.Select(subcommand => subcommand.Name)
        );
    }
}
