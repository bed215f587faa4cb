using Google.Protobuf;

namespace Ordo.Server.Operations;

/// <summary>Helps to build replies from the state.</summary>
internal static class ReplyFields
{
    /// <summary>
    /// Clears the optional fields that are 0 or an empty string. The state uses these values where the API has an absent
    /// field, and an object initializer cannot leave a protobuf field unset conditionally.
    /// </summary>
    public static T WithoutEmptyFields<T>(this T reply)
        where T : IMessage
    {
        foreach (var field in reply.Descriptor.Fields.InDeclarationOrder())
        {
            if (
                field.ContainingOneof is { IsSynthetic: true }
                && field.Accessor.GetValue(reply) is "" or 0U or 0L or 0UL
            )
            {
                field.Accessor.Clear(reply);
            }
        }

        return reply;
    }
}
