using System.Net;

namespace Ordo.Transfer.Benchmarks;

/// <summary>The server and client of a file transfer implementation to measure.</summary>
internal interface ITransferUnderTest : IDisposable
{
    /// <summary>Where the server listens.</summary>
    IPEndPoint ServerEndPoint { get; }

    /// <summary>Sends a file.</summary>
    /// <param name="file">The file.</param>
    /// <param name="to">The address of the server, or of a relay in front of it.</param>
    /// <param name="timeLimit">The maximum duration of the transfer.</param>
    /// <param name="stop">Cancels the transfer, which makes the result invalid.</param>
    TransferMeasurement MeasureFileTransfer(string file, IPEndPoint to, TimeSpan timeLimit, CancellationToken stop);
}
