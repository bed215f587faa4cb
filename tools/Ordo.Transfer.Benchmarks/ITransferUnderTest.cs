using System.Net;

namespace Ordo.Transfer.Benchmarks;

/// <summary>A server and its client, whoever wrote them.</summary>
internal interface ITransferUnderTest : IDisposable
{
    /// <summary>Where the server listens.</summary>
    IPEndPoint ServerEndPoint { get; }

    /// <summary>Sends a file.</summary>
    /// <param name="file">The file.</param>
    /// <param name="to">The server, or a relay before it.</param>
    /// <param name="timeLimit">How long it may take.</param>
    /// <param name="stop">Ends it before; what it returns then means nothing.</param>
    TransferMeasurement MeasureFileTransfer(string file, IPEndPoint to, TimeSpan timeLimit, CancellationToken stop);
}
