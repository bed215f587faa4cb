using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Keys;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>What a receiver has agreed to.</summary>
internal sealed record OutgoingSession(ulong Id, Accept Accept, DatagramSeal FromSender, DatagramSeal FromReceiver)
    : IDisposable
{
    public int DatagramSize => Accept.HelloSize;

    /// <summary>How many bytes of the stream a datagram takes.</summary>
    public int Room => DatagramSize - Datagram.HeadSize - DataFrame.MaxHead - FromSender.Overhead;

    public void Dispose()
    {
        FromSender.Dispose();
        FromReceiver.Dispose();
    }
}
