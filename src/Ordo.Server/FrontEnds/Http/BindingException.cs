using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>Reports that an HTTP request cannot be translated into the request of an operation.</summary>
/// <remarks><see cref="RestRoute"/> turns the exception into a response.</remarks>
internal sealed class BindingException(OperationError error) : Exception(error.Message)
{
    public OperationError Error => error;

    public static BindingException Invalid(string message) => new(OperationError.Invalid(message));

    /// <param name="allowed">Describes the allowed values. The message inserts this text after the word "Use".</param>
    public static BindingException InvalidValue(string name, string? value, string allowed) =>
        Invalid($"Invalid {name} {ClientInputText.QuoteAndTruncate(value)}. Use {allowed}.");
}
