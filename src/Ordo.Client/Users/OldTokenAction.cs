namespace Ordo.Client;

/// <summary>What an update does with a user's static tokens other than the newest one.</summary>
public enum OldTokenAction
{
    /// <summary>They are revoked if the update sets a token.</summary>
    Unspecified = 0,

    /// <summary>They stay valid, so that clients can change over. A user can have 3 old tokens.</summary>
    Keep = 1,

    /// <summary>They are revoked.</summary>
    Revoke = 2,
}
