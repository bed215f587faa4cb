using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Classic;

namespace Ordo.Transfer.Receiving;

/// <summary>Where a receiver tells what happens. It must not wait for whoever reads it.</summary>
internal interface IReceiverLines
{
    void Ready();

    /// <summary>Something happened in a session of the classic protocol.</summary>
    void Happened(ClassicEvent happened, Peer from, ClassicStart start, long received);

    /// <summary>A file stands in the directory.</summary>
    /// <param name="isFast">Whether it came in the fast mode.</param>
    void Completed(Peer from, string asked, string name, long size, bool isFast);

    /// <summary>
    /// A file is given up; of a classic one that was <see cref="FileEnd.Dropped"/>, <see cref="Happened"/> tells.
    /// </summary>
    /// <param name="reason">Why in words, as the end of a sentence without its full stop.</param>
    void GivenUp(FileEnd end, Peer from, string asked, long size, string reason);

    /// <summary>Something is to be known by whoever runs the receiver, as one line.</summary>
    void Trouble(string line);
}
