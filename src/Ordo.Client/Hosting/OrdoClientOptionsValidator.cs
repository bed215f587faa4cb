using Microsoft.Extensions.Options;

namespace Ordo.Client.Hosting;

/// <summary>Checks the options of one client.</summary>
internal sealed class OrdoClientOptionsValidator(string optionsName, string section)
    : IValidateOptions<OrdoClientOptions>
{
    public ValidateOptionsResult Validate(string? name, OrdoClientOptions options)
    {
        if (name != optionsName)
        {
            return ValidateOptionsResult.Skip;
        }

        var errors = ClientSettings.Validate(options).Select(error => $"{section}:{error}").ToList();
        return errors.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(errors);
    }
}
