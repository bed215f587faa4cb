namespace Ordo.Node.Hosting;

/// <summary>
/// When it is time to say that a table fills: once at 80 %, and again only after half of it was free.
/// </summary>
internal sealed class TableWatch(int room)
{
    private bool _told;

    /// <summary>Whether it is to be told now; then it counts as told.</summary>
    public bool IsDue(int rows)
    {
        if (_told)
        {
            _told = rows > room / 2;
            return false;
        }

        _told = rows >= room / 5 * 4;
        return _told;
    }
}
