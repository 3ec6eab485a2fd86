using System.Globalization;
using Microsoft.Extensions.Configuration;
using Sampan.Base;
using Sampan.Following;

namespace Sampan.Hosts;

/// <summary>Reads the settings of a service from its configuration.</summary>
internal sealed class ServiceSettings
{
    /// <summary>The section with the settings.</summary>
    public const string Section = "SampanServices";

    private readonly string _service;
    private readonly IConfigurationSection _section;

    /// <summary>Throws an <see cref="ArgumentException"/> if the section has a setting that does not exist.</summary>
    public ServiceSettings(string service, IConfigurationSection section)
    {
        (_service, _section) = (service, section);
        string[] names =
        [
            nameof(EtcdClientOptions.Endpoints), nameof(EtcdClientOptions.Root), nameof(EtcdClientOptions.UserName),
            nameof(EtcdClientOptions.Password), nameof(EtcdClientOptions.TrustedCaFile),
            nameof(EtcdClientOptions.CertificateFile), nameof(EtcdClientOptions.KeyFile),
            nameof(EtcdClientOptions.SessionTtl), nameof(SampanDiscoveryOptions.Advertise),
            nameof(SampanDiscoveryOptions.Zone), nameof(SampanDiscoveryOptions.DrainTime),
            nameof(SampanConfigurationOptions.StartTimeout), nameof(SampanConfigurationOptions.LastGoodFile),
            nameof(SampanConfigurationOptions.SecretKeyFile), nameof(EtcdClientOptions.LearnsMembers),
            nameof(SampanDiscoveryOptions.WarmUp), nameof(SampanDiscoveryOptions.Connections),
            nameof(SafeRetriesOnly), nameof(SampanDiscoveryOptions.Weight),
            "Kafka", "TopicPrefix", // Sampan.Messages reads them.
            "InboxAliases", "InboxSharedWith", // Sampan.Sagas reads them.
        ];
        if (section.GetChildren().FirstOrDefault(
            setting => !names.Contains(setting.Key, StringComparer.OrdinalIgnoreCase)) is { } unknown)
        {
            throw new ArgumentException(
                $"{unknown.Path} is unknown; the settings are {string.Join(", ", names)}.", unknown.Key);
        }
    }

    /// <summary>Whether the application's own standard resilience handlers must not repeat unsafe requests.</summary>
    public bool SafeRetriesOnly => ReadSwitch(nameof(SafeRetriesOnly), otherwise: true);

    /// <summary>Changes the settings of the connection to the cluster.</summary>
    public void Apply(EtcdClientOptions options)
    {
        var endpoints = _section.GetSection(nameof(options.Endpoints));
        options.Endpoints =
            [.. endpoints.GetChildren().Select(endpoint => endpoint.Value).Prepend(endpoints.Value).OfType<string>()];
        options.Root = _section[nameof(options.Root)] ?? options.Root;
        options.UserName = _section[nameof(options.UserName)];
        options.Password = _section[nameof(options.Password)];
        options.TrustedCaFile = _section[nameof(options.TrustedCaFile)];
        options.CertificateFile = _section[nameof(options.CertificateFile)];
        options.KeyFile = _section[nameof(options.KeyFile)];
        options.SessionTtl = ReadTime(nameof(options.SessionTtl), options.SessionTtl);
        options.LearnsMembers = ReadSwitch(nameof(options.LearnsMembers), options.LearnsMembers);
    }

    /// <summary>Changes the settings of the registry.</summary>
    public void Apply(SampanDiscoveryOptions options)
    {
        options.Register = _service;
        options.Advertise = _section[nameof(options.Advertise)];
        options.Zone = _section[nameof(options.Zone)];
        options.Weight = ReadNumber(nameof(options.Weight), options.Weight);
        options.DrainTime = ReadTime(nameof(options.DrainTime), options.DrainTime);
        options.WarmUp = ReadTime(nameof(options.WarmUp), options.WarmUp);
        options.Connections = ReadNumber(nameof(options.Connections), options.Connections);
        options.LastGoodFile = RegistryFileOf(_section[nameof(options.LastGoodFile)]);
    }

    /// <summary>Returns the path of the saved registry, which is next to the saved configuration.</summary>
    public string RegistryFileOf(string? configurationFile) => configurationFile switch
    {
        null => Path.Combine(LastGoodFile.DefaultFolder(), $"registry-{_service}.json"),
        "" => string.Empty,
        _ => $"{configurationFile}.registry",
    };

    /// <summary>Changes the settings of the configuration source.</summary>
    public void Apply(SampanConfigurationOptions options)
    {
        Apply(options.Cluster);
        options.StartTimeout = ReadTime(nameof(options.StartTimeout), options.StartTimeout);
        options.LastGoodFile = _section[nameof(options.LastGoodFile)];
        options.SecretKeyFile = _section[nameof(options.SecretKeyFile)];
        if (_section[nameof(SampanDiscoveryOptions.Zone)] is { } zone)
        {
            options.Labels["zone"] = zone;
        }
    }

    private bool ReadSwitch(string name, bool otherwise) => _section[name] switch
    {
        null => otherwise,
        var text when bool.TryParse(text, out var isOn) => isOn,
        var text => throw new ArgumentException($"{Section}:{name} is \"{text}\"; it must be true or false.", name),
    };

    private int ReadNumber(string name, int otherwise) => _section[name] switch
    {
        null => otherwise,
        var text when int.TryParse(text, CultureInfo.InvariantCulture, out var number) => number,
        var text => throw new ArgumentException($"{Section}:{name} is \"{text}\"; it must be a whole number.", name),
    };

    private TimeSpan ReadTime(string name, TimeSpan otherwise)
    {
        if (_section[name] is not { } text)
        {
            return otherwise;
        }

        return Quantities.ParseDuration(text) ?? throw new ArgumentException(
            $"{Section}:{name} is \"{text}\"; it must be a time like 5s or 00:00:05.", name);
    }
}
