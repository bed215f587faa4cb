using Ordo.Chord.Node;
using Ordo.Chord.Tests.Hosting;
using Ordo.CommandLine;

namespace Ordo.Chord.Tests.EndToEnd;

/// <summary>A ring of one node in this process, for verbs that only need somebody to ask.</summary>
internal sealed class OneNode : IAsyncDisposable
{
    private readonly NodeServer _server;

    private OneNode(NodeServer server, string address) => (_server, Address) = (server, address);

    /// <summary>Where it listens.</summary>
    public string Address { get; }

    /// <summary>Starts it.</summary>
    public static Task<OneNode> StartAsync() =>
        TestSetup.RetryAsync(async () =>
        {
            var address = FreeAddress.Take();
            try
            {
                return new OneNode(
                    await NodeServer.StartAsync(
                        new NodeServerOptions(address),
                        TextWriter.Null,
                        _ => { },
                        TestContext.Current.CancellationToken
                    ),
                    address.ToString()
                );
            }
            catch (PortException failure)
            {
                throw new TestSetupException(failure.Message, failure);
            }
        });

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _server.DisposeAsync();
}
