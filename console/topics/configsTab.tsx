/** The configs of a topic. */
import { useState } from 'react';
import type { ComponentProps, ReactNode } from 'react';
import type { Configs, Topic } from '../../protocol/http/topics.ts';
import { configText, configValueOf } from '../lib/amounts.ts';
import { get, send, topicPath } from '../lib/api.ts';
import { age, size } from '../lib/format.ts';
import { useResource } from '../lib/useResource.ts';
import { Action } from '../ui/dialog.tsx';
import { Field, Form } from '../ui/form.tsx';
import type { Values } from '../ui/form.tsx';
import { Badge, Empty, Loaded, prose } from '../ui/layout.tsx';
import { Filter, Table, useFilter } from '../ui/table.tsx';
import { AffectedConsumers } from './consumersTab.tsx';

type Config = Configs['configs'][number];

/** A change of these can delete records. */
const DESTRUCTIVE = /^(retention\.|cleanup\.policy$)/;

/** Lists the topic's own configs first, and hides unset ones that have no effect. */
export function ConfigsTab({ name, operations }: Topic): ReactNode {
  const passes = useFilter();
  const shown = ({ configs }: Configs): Config[] =>
    configs
      .filter((each) => (each.hasEffect || each.source !== 'built-in') && passes(each.name))
      .sort((a, b) => b.source.localeCompare(a.source));
  return (
    <>
      <div className="toolbar">
        <Filter label="Filter configs" />
      </div>
      <Loaded resource={useResource<Configs>(`${topicPath(name)}/configs`)}>
        {(data) => (
          <Table
            rows={shown(data)}
            keyOf={(config) => config.name}
            empty={<Empty title="No config matches the filter" />}
            columns={[
              {
                title: 'Config',
                className: 'prose',
                cell: (config) => (
                  <>
                    <code>{config.name}</code>
                    <small className="minor">{helpOf(config)}</small>
                  </>
                ),
              },
              {
                title: 'Value',
                className: 'value',
                cell: (config) => (
                  <>
                    <code>{valueText(config)}</code>{' '}
                    <small className="meaning">{meaningOf(config)}</small>
                  </>
                ),
              },
              {
                title: 'Source',
                isMinor: true,
                cell: ({ source }) => (
                  <Badge tone={source === 'topic' ? 'info' : 'plain'}>{source}</Badge>
                ),
              },
              {
                title: '',
                className: 'actions',
                cell: (config) =>
                  operations.includes('AlterConfigs') && (
                    <>
                      {config.source === 'topic' && (
                        <Action label="Reset" title={`Reset ${config.name}`} className="quiet">
                          <ResetForm topic={name} config={config} />
                        </Action>
                      )}
                      <Action label="Edit" title={`Edit ${config.name}`} className="quiet">
                        <EditForm topic={name} config={config} />
                      </Action>
                    </>
                  ),
              },
            ]}
          />
        )}
      </Loaded>
    </>
  );
}

function helpOf({ help }: Config): ReactNode {
  return prose(help.replace(/\[(.*?)\]\(.*?\)/g, '$1'));
}

function meaningOf({ name, value }: Config): string {
  const amount = Number(value);
  if (amount === -1 || amount > Number.MAX_SAFE_INTEGER) return 'unlimited';
  if (amount < 1000) return '';
  return name.endsWith('.ms')
    ? age(amount).replace(/ 0\w$/, '')
    : name.endsWith('.bytes')
      ? size(amount)
      : '';
}

function valueText({ value }: Config): string {
  return value === '' ? '(empty)' : value;
}

interface FormProps {
  readonly topic: string;
  readonly config: Config;
}

/** A form that asks for the topic's name if the config can delete records. */
function ConfigForm({
  topic,
  config,
  submit,
  onSubmit,
  children,
}: FormProps & Omit<ComponentProps<typeof Form>, 'confirm'>): ReactNode {
  const isDestructive = DESTRUCTIVE.test(config.name);
  return (
    <Form submit={submit} onSubmit={onSubmit} confirm={isDestructive ? topic : undefined}>
      <p>
        {helpOf(config)} {isDestructive && <strong>A change can delete records.</strong>}
      </p>
      {isDestructive && <AffectedConsumers topic={topic} />}
      {children}
    </Form>
  );
}

/** An empty field is a value, as it is for the API. */
function EditForm({ topic, config }: FormProps): ReactNode {
  const [shown] = useState(configText(config.name, config.value));
  const save = async (values: Values): Promise<string> => {
    const value = configValueOf(config.name, values('value'));
    // Somebody else may have changed it since the dialog opened.
    const { configs } = await get<Configs>(`${topicPath(topic)}/configs`);
    const now = configs.find(({ name }) => name === config.name)?.value ?? '';
    if (value === configValueOf(config.name, configText(config.name, now)))
      return 'Nothing was changed';
    await send('PATCH', topicPath(topic), { configs: { [config.name]: value } });
    return `Changed ${config.name}`;
  };
  return (
    <ConfigForm topic={topic} config={config} submit="Save" onSubmit={save}>
      <Field label="Value" name="value" defaultValue={shown} />
    </ConfigForm>
  );
}

function ResetForm({ topic, config }: FormProps): ReactNode {
  const reset = async (): Promise<string> => {
    await send('PATCH', topicPath(topic), { configs: { [config.name]: null } });
    return `Reset ${config.name}`;
  };
  return (
    <Loaded resource={useResource<Configs>('/topic-defaults')}>
      {({ configs }) =>
        configs
          .filter(({ name }) => name === config.name)
          .map((next) => (
            <ConfigForm
              key={next.name}
              topic={topic}
              config={config}
              submit="Reset"
              onSubmit={reset}
            >
              <p>
                It changes from <code>{valueText(config)}</code> to the default,{' '}
                <code>{valueText(next)}</code> {meaningOf(next)}
              </p>
            </ConfigForm>
          ))
      }
    </Loaded>
  );
}
