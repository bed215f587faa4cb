namespace Ordo.EntityFrameworkCore;

/// <summary>How far the numbering of a document has progressed. The database stores the name of the value.</summary>
public enum NumberState
{
    /// <summary>The document is not final. It can be changed and deleted.</summary>
    Draft = 0,

    /// <summary>The document is final, and waits for its number. Failed attempts are retried automatically.</summary>
    Pending = 1,

    /// <summary>The document was rejected, for example in a closed year. It waits for a correction.</summary>
    Rejected = 2,

    /// <summary>The document has its number.</summary>
    Numbered = 3,
}
