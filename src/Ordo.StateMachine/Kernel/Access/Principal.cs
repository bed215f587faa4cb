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

    /// <summary>A client that sent a static token. The ID is that of the current token or of an old one.</summary>
    Token = 2,

    /// <summary>A client that sent a certificate. The principal's ID is an <see cref="AccessUser.Id"/>.</summary>
    Certificate = 3,

    /// <summary>A client that sent a JSON Web Token. The ID is that of a <see cref="BoundIdentity"/>.</summary>
    Jwt = 4,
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
/// <param name="Subject">The subject of a JSON Web Token, or null. It serves only the audit log.</param>
public readonly record struct Principal(PrincipalKind Kind, ulong CredentialId = 0, string? Subject = null)
{
    public static Principal System => new(PrincipalKind.System);

    public static Principal Anonymous => new(PrincipalKind.Anonymous);

    /// <summary>
    /// Whether the sender authenticated as a user, with a static token, a certificate or a JSON Web Token.
    /// </summary>
    public bool IsUser => Kind >= PrincipalKind.Token;

    /// <summary>
    /// Whether the kind is known and the subject fits it. A JSON Web Token must have a valid subject, and every other
    /// kind must have none.
    /// </summary>
    public bool IsValid =>
        Kind == PrincipalKind.Jwt
            ? IdentityBinding.IsValidField(Subject ?? "")
            : Kind < PrincipalKind.Jwt && Subject is null;

    /// <summary>
    /// Returns the principal without its subject. Several people can sign in through one binding, for example one for a
    /// group. Their principals differ only in the subject, and are equal without it.
    /// </summary>
    public Principal WithoutSubject() => this with { Subject = null };

    internal static Principal Read(PrincipalKind kind, ref ByteReader reader) =>
        new(
            kind,
            kind >= PrincipalKind.Token ? reader.ReadVarUInt64() : 0,
            kind == PrincipalKind.Jwt ? reader.ReadString() : null
        );

    /// <summary>Writes all fields but the kind, which is among the flags of the <see cref="CommandHeader"/>.</summary>
    internal void WriteFields(ByteWriter writer)
    {
        if (IsUser)
        {
            writer.WriteVarUInt64(CredentialId);
        }

        if (Kind == PrincipalKind.Jwt)
        {
            writer.WriteString(Subject!);
        }
    }
}
