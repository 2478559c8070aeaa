// The format of a spec for editors; conf/ensemble.schema.json has the same text.

/// The JSON schema of the spec.
package enum EnsembleSchema {
    /// The text of the schema.
    package static let json = #"""
        {
          "$schema": "https://json-schema.org/draft/2020-12/schema",
          "title": "Aviary ensemble",
          "type": "object",
          "additionalProperties": false,
          "required": ["servers"],
          "properties": {
            "version": {"const": 1, "description": "The version of this format."},
            "ensemble": {
              "type": "string",
              "pattern": "^[A-Za-z0-9_-][A-Za-z0-9._-]{0,127}$",
              "description": "The name; the file's base name if absent."
            },
            "runtime": {
              "enum": ["process", "docker", "ssh", "external"],
              "default": "process",
              "description": "What starts the servers."
            },
            "serviceUser": {
              "type": "boolean",
              "description": "Whether servers on hosts run as a user of their own."
            },
            "supervise": {
              "type": "boolean",
              "description": "Whether a supervisor stays in the background and restarts servers."
            },
            "repair": {
              "type": ["boolean", "object"],
              "description": "Whether the supervisor replaces a server that stays away.",
              "additionalProperties": false,
              "properties": {
                "after": {
                  "type": "string",
                  "default": "10m",
                  "description": "How long a server must be away; at least 15s."
                },
                "budget": {
                  "type": "integer",
                  "default": 2,
                  "description": "The most repairs in a day."
                },
                "spares": {"type": "array", "description": "Hosts, each a name or {host, zone}."}
              }
            },
            "docker": {
              "type": "object",
              "description": "For runtime docker.",
              "additionalProperties": false,
              "properties": {
                "image": {
                  "type": "string",
                  "default": "aviary",
                  "description": "The image of the containers."
                }
              }
            },
            "ssh": {
              "type": "object",
              "description": "For runtime ssh: how the servers' hosts are reached.",
              "additionalProperties": false,
              "properties": {
                "user": {
                  "type": "string",
                  "description": "The user on the hosts. Default: that of ssh."
                },
                "port": {
                  "type": "integer",
                  "minimum": 1,
                  "maximum": 65535,
                  "description": "The port of sshd. Default: that of ssh."
                },
                "identity": {"type": "string", "description": "A file with the key."},
                "sudo": {"type": "boolean", "description": "Whether the user becomes root by sudo."},
                "directory": {
                  "type": "string",
                  "pattern": "^/",
                  "default": "/var/lib/aviary",
                  "description": "The folder on each host for the program and the ensembles."
                },
                "binary": {
                  "type": "string",
                  "description": "The program to put on the hosts, if not the one that is running."
                },
                "options": {
                  "type": "array",
                  "description": "More options, as after ssh -o.",
                  "items": {"type": "string"}
                }
              }
            },
            "listen": {
              "type": "string",
              "description": "The address at which the servers listen for clients, administrators and monitors: 127.0.0.1 for this machine alone, 0.0.0.0 for every machine."
            },
            "ports": {
              "type": "integer",
              "minimum": 1,
              "maximum": 64780,
              "description": "The first port; all others follow from it."
            },
            "backup": {
              "description": "The backup that the supervisor keeps running: a folder, or the long form.",
              "oneOf": [
                {"type": "string"},
                {
                  "type": "object",
                  "additionalProperties": false,
                  "properties": {
                    "folder": {
                      "type": "string",
                      "description": "On the machine of the launcher."
                    },
                    "command": {"type": "string", "description": "Reads the backup as a tar stream."},
                    "keep": {
                      "type": "string",
                      "description": "How far back the folder reaches, such as 7d. Default: to the beginning."
                    },
                    "rotate": {
                      "type": "string",
                      "description": "After this time the stream ends, and the command starts again."
                    },
                    "trial": {
                      "type": "string",
                      "description": "The time between two trial restores.",
                      "default": "1h"
                    }
                  }
                }
              ]
            },
            "tls": {
              "description": "TLS for clients, between servers and at the admin port. auto: the launcher makes and renews the certificates. manual: config names them.",
              "oneOf": [
                {"enum": ["auto", "manual", "off"]},
                {
                  "type": "object",
                  "additionalProperties": false,
                  "properties": {
                    "certificates": {
                      "enum": ["auto", "manual"],
                      "default": "auto",
                      "description": "Who makes the certificates."
                    },
                    "plainClients": {
                      "type": "boolean",
                      "description": "Whether clients without TLS are still served."
                    },
                    "lifetime": {
                      "type": "string",
                      "default": "365d",
                      "description": "The life of a server's certificate, from 10s to 3650d."
                    },
                    "names": {
                      "type": "array",
                      "description": "Further hosts in the certificate of each server.",
                      "items": {"type": "string"}
                    }
                  }
                }
              ]
            },
            "applications": {
              "description": "The applications by name. Each owns a subtree, and no other client is served. off serves every client.",
              "oneOf": [
                {"enum": ["off", false]},
                {
                  "type": "object",
                  "maxProperties": 100,
                  "additionalProperties": {
                    "type": "object",
                    "additionalProperties": false,
                    "required": ["path"],
                    "properties": {
                      "path": {
                        "type": "string",
                        "pattern": "^(/[^/]+)+$",
                        "description": "The subtree that it owns."
                      },
                      "certificate": {
                        "type": ["string", "array"],
                        "items": {"type": "string"},
                        "description": "The subjects of its certificates. Default without login: CN=NAME."
                      },
                      "login": {
                        "type": ["string", "array"],
                        "items": {"type": "string"},
                        "description": "Its SASL or Kerberos names."
                      },
                      "quota": {
                        "type": "object",
                        "additionalProperties": false,
                        "description": "The hard limits of the subtree.",
                        "properties": {
                          "znodes": {
                            "type": "integer",
                            "minimum": 1,
                            "description": "The most znodes."
                          },
                          "bytes": {
                            "type": ["integer", "string"],
                            "description": "The most data, such as 500MB."
                          }
                        }
                      }
                    }
                  }
                }
              ]
            },
            "config": {
              "type": "object",
              "description": "Keys of zoo.cfg.",
              "additionalProperties": {"type": ["string", "number", "boolean"]}
            },
            "servers": {
              "oneOf": [
                {
                  "type": "integer",
                  "minimum": 1,
                  "maximum": 255,
                  "description": "The number of voting servers on localhost."
                },
                {
                  "type": "array",
                  "minItems": 1,
                  "maxItems": 256,
                  "items": {"$ref": "#/$defs/server"}
                }
              ],
              "description": "A number of servers, or their list."
            }
          },
          "$defs": {
            "server": {
              "type": "object",
              "additionalProperties": false,
              "required": ["id"],
              "properties": {
                "id": {
                  "type": "integer",
                  "minimum": 0,
                  "description": "No two may differ by a multiple of 256."
                },
                "host": {
                  "type": "string",
                  "default": "localhost",
                  "description": "Where the other servers reach it."
                },
                "clientHost": {
                  "type": "string",
                  "description": "Where it serves clients, if not at host (runtime external)."
                },
                "listen": {
                  "type": "string",
                  "description": "The address at which it listens, if not the ensemble's."
                },
                "role": {
                  "enum": ["participant", "observer"],
                  "default": "participant",
                  "description": "An observer does not vote."
                },
                "ports": {
                  "type": "object",
                  "additionalProperties": false,
                  "properties": {
                    "client": {
                      "type": "integer",
                      "minimum": 1,
                      "maximum": 65535,
                      "description": "For clients; usually 2181."
                    },
                    "quorum": {
                      "type": "integer",
                      "minimum": 1,
                      "maximum": 65535,
                      "description": "For the followers of a leader; usually 2888."
                    },
                    "election": {
                      "type": "integer",
                      "minimum": 1,
                      "maximum": 65535,
                      "description": "For elections; usually 3888."
                    },
                    "admin": {
                      "type": "integer",
                      "minimum": 1,
                      "maximum": 65535,
                      "description": "For HTTP commands and the console; usually 8080."
                    },
                    "secureClient": {
                      "type": "integer",
                      "minimum": 1,
                      "maximum": 65535,
                      "description": "A second client port, with TLS; usually 2281."
                    },
                    "metrics": {
                      "type": "integer",
                      "minimum": 1,
                      "maximum": 65535,
                      "description": "For Prometheus; usually 7000."
                    }
                  },
                  "description": "Servers of one host count up from the usual ports."
                },
                "dataDir": {"type": "string", "description": "The folder for snapshots."},
                "dataLogDir": {
                  "type": "string",
                  "description": "The folder for transaction logs. Default: dataDir."
                },
                "group": {
                  "type": "integer",
                  "minimum": 0,
                  "maximum": 2147483647,
                  "description": "Its group in a hierarchical quorum."
                },
                "weight": {
                  "type": "integer",
                  "minimum": 0,
                  "maximum": 1000000,
                  "description": "The weight of its vote in the group."
                },
                "zone": {
                  "type": ["string", "integer"],
                  "description": "A name for the hosts that can fail together."
                },
                "priority": {
                  "type": "integer",
                  "minimum": 0,
                  "maximum": 1000,
                  "description": "The supervisor lets the voter with the highest one lead."
                },
                "config": {
                  "type": "object",
                  "description": "Keys of zoo.cfg.",
                  "additionalProperties": {"type": ["string", "number", "boolean"]}
                }
              }
            }
          }
        }

        """#
}
