namespace Ordo.Transfer.Sending;

/// <summary>Where a sender tells what happens.</summary>
internal interface ISenderLines
{
    /// <summary>A line of the published client.</summary>
    void Classic(string line);

    void Progress(string name, long done, long size);
}
