using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Node;

namespace Ordo.Systems.Tests.Labs.Chord.EndToEnd;

/// <summary>An in-process ring of one node, for commands that need a node to connect to.</summary>
internal sealed class SingleNodeRing : IAsyncDisposable
{
    private readonly NodeServer _nodeServer;

    private SingleNodeRing(NodeServer server, string address) => (_nodeServer, NodeAddress) = (server, address);

    public string NodeAddress { get; }

    public static Task<SingleNodeRing> StartAsync() =>
        TestSetup.RetryOnSetupFailureAsync(async () =>
        {
            var address = FreeAddress.Allocate();
            try
            {
                return new SingleNodeRing(
                    await NodeServer.StartAndJoinRingAsync(
                        new NodeServerOptions(address),
                        TextWriter.Null,
                        _ => { },
                        TestContext.Current.CancellationToken
                    ),
                    address.ToString()
                );
            }
            catch (ListenException failure)
            {
                throw new TestSetupException(failure.Message, failure);
            }
        });

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _nodeServer.DisposeAsync();
}
