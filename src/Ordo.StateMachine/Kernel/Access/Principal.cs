using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>How the sender of a command was authenticated.</summary>
public enum PrincipalKind : byte
{
    /// <summary>A member itself, or the program that embeds it. It needs no permission.</summary>
    System = 0,

    /// <summary>
    /// A client without valid credentials. Ordo accepts such a client only while the cluster has no users.
    /// </summary>
    Anonymous = 1,

    /// <summary>A client that sent a token. The principal's ID is an <see cref="AccessUser.TokenId"/>.</summary>
    Token = 2,

    /// <summary>A client that sent a certificate. The principal's ID is an <see cref="AccessUser.Id"/>.</summary>
    Certificate = 3,
}

/// <summary>
/// The sender of a command. The log stores the sender with the command. The state machine checks the sender's
/// permissions when it applies the command.
/// </summary>
/// <remarks>
/// The member that authenticates a client may have an outdated list of users. To allow a second check when the command
/// is applied, a principal holds the ID of the credential instead of a user name. These IDs are never reused. A
/// credential that has been revoked or replaced by then is rejected, even if a new user has the same name.
/// </remarks>
public readonly record struct Principal(PrincipalKind Kind, ulong CredentialId = 0)
{
    public static Principal System => new(PrincipalKind.System);

    public static Principal Anonymous => new(PrincipalKind.Anonymous);

    /// <summary>Whether the sender authenticated as a user, with a token or a certificate.</summary>
    public bool IsUser => Kind >= PrincipalKind.Token;

    internal static Principal Read(PrincipalKind kind, ref ByteReader reader) =>
        new(kind, kind >= PrincipalKind.Token ? reader.ReadVarUInt64() : 0);

    /// <summary>
    /// Writes the credential ID if the principal is a user. <see cref="CommandHeader"/> writes the principal's kind
    /// separately, in its flags.
    /// </summary>
    internal void WriteCredentialId(ByteWriter writer)
    {
        if (IsUser)
        {
            writer.WriteVarUInt64(CredentialId);
        }
    }
}
