using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Ordo.Server.Http;

/// <summary>Checks the fields of a JSON object in a request against the record that the object is read into.</summary>
internal sealed class JsonObjectValidator(JsonTypeInfo type)
{
    private readonly bool _allowsNulls = type.Type.IsDefined(typeof(AllowsNullMembersAttribute));
    private readonly Member[] _members = [.. type.Properties.Select(ToMember)];

    public bool HasRequiredMember => Array.Exists(_members, member => member.IsRequired);

    public string MemberNames => string.Join(", ", _members.Select(member => member.Name));

    /// <exception cref="BindingException">A field is unknown, repeated, invalid or missing.</exception>
    public void Validate(JsonElement body)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var field in body.EnumerateObject())
        {
            var member = Array.Find(_members, member => field.NameEquals(member.Name))
                ?? throw BindingException.Invalid(
                    $"Unknown field {ClientInputText.QuoteAndTruncate(field.Name)}. Allowed fields: {MemberNames}."
                );
            if (!seen.Add(member.Name))
            {
                throw BindingException.Invalid($"The field '{member.Name}' is repeated. Send it once.");
            }

            var isAllowed =
                field.Value.ValueKind == JsonValueKind.Null ? _allowsNulls : member.Rule.AllowsJson(field.Value);
            if (!isAllowed)
            {
                throw BindingException.InvalidValue(member.Name, field.Value.GetRawText(), member.Rule.Allowed);
            }
        }

        if (Array.Find(_members, member => member.IsRequired && !seen.Contains(member.Name)) is { } missing)
        {
            throw BindingException.Invalid($"The field '{missing.Name}' is missing. Use {missing.Rule.Allowed}.");
        }
    }

    private static Member ToMember(JsonPropertyInfo property) =>
        new(
            property.Name,
            IsRequired: !property.IsOptional(),
            ValueRule.For(property.PropertyType, property.AttributeProvider)
                ?? throw new NotSupportedException(
                    $"The JSON field {property.DeclaringType.Name}.{property.Name} has a type that cannot be "
                        + "validated. Add a rule for its type to ValueRule.For."
                )
        );

    private sealed record Member(string Name, bool IsRequired, ValueRule Rule);
}
