using Microsoft.Extensions.Logging;
using Ordo.Server;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>A member in the process of <c>ordo up</c> itself.</summary>
internal sealed class MemberInProcess(OrdoServer server) : IMemberRun
{
    public int ProcessId => Environment.ProcessId;

    public Task<string?> Ended => server.Ended;

    /// <exception cref="MemberStartFailure">It cannot start.</exception>
    public static async Task<IMemberRun> StartAsync(OrdoMemberOptions options, ILoggerFactory loggers)
    {
        OrdoServer? server = null;
        try
        {
            server = OrdoServer.Build(options, loggers);
            await server.StartAsync();
            return new MemberInProcess(server);
        }
        catch (ServerStartException failure)
        {
            await (server?.DisposeAsync() ?? ValueTask.CompletedTask);
            throw new MemberStartFailure(failure.Message);
        }
    }

    public Task StopAsync() => server.StopAsync();

    public ValueTask DisposeAsync() => server.DisposeAsync();
}
