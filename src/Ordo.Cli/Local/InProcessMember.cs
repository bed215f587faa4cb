using Microsoft.Extensions.Logging;
using Ordo.CommandLine;
using Ordo.Server;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>A member in the process of <c>ordo up</c> itself.</summary>
internal sealed class InProcessMember(OrdoServer server) : IRunningMember
{
    public int ProcessId => Environment.ProcessId;

    public Task<string?> ExitReasonTask => server.MemberStopReasonTask;

    /// <exception cref="CommandException">The member cannot start.</exception>
    public static async Task<IRunningMember> StartAsync(OrdoMemberOptions options, ILoggerFactory loggers)
    {
        OrdoServer? server = null;
        try
        {
            server = OrdoServer.Build(options, loggers);
            await server.StartAsync();
            return new InProcessMember(server);
        }
        catch (ServerStartException failure)
        {
            await (server?.DisposeAsync() ?? ValueTask.CompletedTask);
            throw new CommandException(failure.Message);
        }
    }

    public Task StopAsync() => server.StopAsync();

    public ValueTask DisposeAsync() => server.DisposeAsync();
}
