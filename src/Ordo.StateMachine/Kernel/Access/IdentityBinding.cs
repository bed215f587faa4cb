using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Selects the JSON Web Tokens (RFC 7519) that identify a user. All comparisons are exact.</summary>
/// <param name="Issuer">The claim <c>iss</c>, which is the URL of an OpenID Connect issuer.</param>
/// <param name="Audience">One value of the claim <c>aud</c>.</param>
/// <param name="Subject">The claim <c>sub</c>, or empty if the binding selects a group.</param>
/// <param name="Group">One value of the claim <c>groups</c>, or empty if the binding selects a subject.</param>
public sealed record IdentityBinding(string Issuer, string Audience, string Subject, string Group = "")
{
    /// <summary>OpenID Connect Core 1.0, section 2, sets this limit for a subject.</summary>
    public const int MaxFieldLength = 255;

    public static bool IsValidField(string text) =>
        text.Length is > 0 and <= MaxFieldLength && !text.Any(char.IsControl);

    public override string ToString() =>
        $"issuer {Issuer}, audience {Audience}, " + (Group.Length > 0 ? $"group {Group}" : $"subject {Subject}");

    internal string? Validate()
    {
        var hasSubjectOrGroup = (Subject.Length > 0) != (Group.Length > 0);
        return hasSubjectOrGroup && IsValidField(Issuer) && IsValidField(Audience) && IsValidField(Subject + Group)
            ? null
            : "An identity needs an issuer, an audience, and either a subject or a group. Each has 1 to "
                + $"{MaxFieldLength} printable characters.";
    }

    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteString(Issuer);
        writer.WriteString(Audience);
        writer.WriteString(Subject);
        writer.WriteString(Group);
    }

    internal static IdentityBinding Read(scoped ref ByteReader reader) =>
        new(reader.ReadString(), reader.ReadString(), reader.ReadString(), reader.ReadString());
}
